package wording

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"vcn/api"
	"vcn/api/option"
)

// Medium is where a message is read.
type Medium int

// The media.
const (
	CommandLine Medium = iota
	WebUI
	Mail
)

// Reader formats messages for one person.
type Reader struct {
	Medium Medium
	Zone   *time.Location // nil means UTC
	Now    time.Time      // the web UI leaves out today's date
}

// Format returns a text as the reader sees it. A part that it does not know or cannot parse stays as it is.
func (r Reader) Format(t api.Text) string {
	var b strings.Builder
	for _, p := range t {
		b.WriteString(r.part(p))
	}
	return b.String()
}

// Stored is Format for a message that exists only as a string.
func (r Reader) Stored(message string) string { return r.Format(api.Stored(message).Text()) }

// Message formats a message that the API has both as a string and in parts. The parts are absent if the message has
// only words, and in the answers of the previous release.
func (r Reader) Message(plain string, parts api.Text) string {
	return r.Format(api.TextOf(plain, parts))
}

// Event returns the message of an event.
func (r Reader) Event(e api.Event) string { return r.Message(e.Message, e.Parts) }

func (r Reader) part(p api.Part) string {
	switch p.Kind {
	case api.PartTime:
		return r.time(p.Value)
	case api.PartSize:
		if q, err := api.ParseSize(p.Value); err == nil && r.Medium != CommandLine {
			return Size(q)
		}
	case api.PartNumber:
		if n, err := strconv.ParseInt(p.Value, 10, 64); err == nil && r.Medium != CommandLine {
			return humanize.Comma(n)
		}
	case api.PartField:
		return r.field(p.Value)
	case api.PartHint:
		if r.Medium == WebUI {
			return ""
		}
	}
	return p.Value
}

// time formats the value of a time. The command line keeps its layout, so that it can be pasted into a flag.
func (r Reader) time(value string) string {
	zone := cmp.Or(r.Zone, time.UTC)
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00"} {
		switch t, err := time.Parse(layout, value); {
		case err != nil:
		case r.Medium == WebUI:
			return Clock(t, zone, r.Now)
		case r.Medium == Mail:
			return t.In(zone).Format("Mon 2 Jan 2006 15:04 MST")
		default:
			return t.In(zone).Format(layout)
		}
	}
	return value
}

// field returns a field's label, or on the command line its flag. A field without a flag is set in a file, by its path.
func (r Reader) field(path string) string {
	if r.Medium != CommandLine {
		return "“" + FieldLabel(path) + "”"
	}
	for _, o := range option.All() {
		if o.Path == path && o.Flag != "" {
			return "--" + o.Flag
		}
	}
	return path
}

// Clock formats a time for the web UI. It leaves out the date if that is today, and the year if that is the current one.
func Clock(t time.Time, zone *time.Location, now time.Time) string {
	t, now = t.In(zone), now.In(zone)
	switch y, d := t.Year(), t.YearDay(); {
	case t.IsZero():
		return "never"
	case y == now.Year() && d == now.YearDay():
		return t.Format("15:04")
	case y == now.Year():
		return t.Format("Mon 2 Jan 15:04")
	}
	return t.Format("Mon 2 Jan 2006 15:04")
}
