package webui

import (
	"strconv"
	"time"
)

// labelLast is where, in percent of the width, a label of the axis would be cut off.
const labelLast = 93

// scale turns times into percent of the width.
type scale struct{ from, until time.Time }

func (s scale) at(t time.Time) float64 {
	return min(max(100*float64(t.Sub(s.from))/float64(s.until.Sub(s.from)), 0), 100)
}

func (s scale) has(t time.Time) bool { return !t.Before(s.from) && t.Before(s.until) }

func percent(x float64) string { return strconv.FormatFloat(x, 'f', 2, 64) + "%" }

// timeAxis is what lies under each drawing over time. Positions are in percent, so that it fits any screen.
type timeAxis struct {
	Ticks []tick
	Past  string // the width of what is over
	Now   bool   // it is in view
	Ahead bool   // a part is not over
	Cells []cell
}

type tick struct{ X, Label string }

// cell is a time that can be clicked.
type cell struct{ X, Y, Width, Height, URL, Title string }

// axis returns the axis of a scale. next returns the mark that follows a time, and layout writes its label.
func (s scale) axis(next func(time.Time) time.Time, layout string, now time.Time) timeAxis {
	out := timeAxis{Past: percent(s.at(now)), Now: s.has(now), Ahead: now.Before(s.until)}
	for t := next(s.from.Add(-time.Minute)); t.Before(s.until); t = next(t) {
		mark := tick{X: percent(s.at(t))}
		if s.at(t) < labelLast {
			mark.Label = t.Format(layout)
		}
		out.Ticks = append(out.Ticks, mark)
	}
	return out
}
