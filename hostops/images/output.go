package images

import (
	"strings"

	"vcn/internal/tame"
	"vcn/rolls"
)

// saidBytesMax bounds what is kept of the output of a build's scripts.
const saidBytesMax = 8000

// scriptHeading is the line before the output of a script.
func scriptHeading(s rolls.Script) string { return "+ " + s.Roll.ID() + ": " + s.Name }

// all returns the end of what was written.
func (t *tailBuffer) all() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.buf)
}

// forPeople returns the end of what scripts have printed, as text that a terminal may show.
func forPeople(said *tailBuffer) string {
	text := strings.TrimSpace(new(tame.Filter).Text(strings.ToValidUTF8(said.all(), "")))
	if len(text) <= saidBytesMax {
		return text
	}
	text = text[len(text)-saidBytesMax:]
	if _, whole, ok := strings.Cut(text, "\n"); ok {
		text = whole
	}
	return "(earlier output is left out)\n" + strings.ToValidUTF8(text, "")
}
