package progress

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

// NewBriefView returns the view for a command of which the boot is only a step. Outside a terminal it writes a line for
// each state and each trouble, and one now and then during a long wait.
func NewBriefView(a *app.App) View {
	view := NewView(a, a.Stderr)
	if plain, ok := view.(*plainView); ok {
		return &briefView{plainView: plain}
	}
	return view
}

// briefBeats is how many of the plain view's pauses lie between two lines of a long wait.
const briefBeats = 4

type briefView struct {
	*plainView
	said time.Time
}

func (v *briefView) update(r api.Reservation, now time.Time) {
	if !v.seen || stateLine(v.a, r) != stateLine(v.a, v.last) {
		v.line(now, "%s", stateLine(v.a, r))
		v.said = now
	}
	for _, c := range r.Conditions {
		if !slices.Contains(v.last.Conditions, c) {
			v.line(now, "%s: %s", c.Type, c.Message)
		}
	}
	v.last, v.seen = r, true
	v.tick(r, now)
}

func (v *briefView) tick(r api.Reservation, now time.Time) {
	// Nothing happens before a later slot.
	if v.seen && r.State != api.StateBooked && now.Sub(v.said) >= briefBeats*v.a.BeatEvery {
		v.plainView.tick(r, now)
		v.said = now
	}
}

func (v *briefView) close(api.Reservation, time.Time) {}
