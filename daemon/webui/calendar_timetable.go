package webui

import (
	"slices"
	"strconv"
	"time"
)

const (
	hourHigh = 42 // pixels
	// A timetable shows these hours, and more where a booking needs them.
	firstHour, lastHour = 8, 18
	// blockMin is the time that the smallest block covers: one line of text.
	blockMin = 35 * time.Minute
	// besideMax is how many blocks stand side by side in a day. More would hide their titles.
	besideMax = 3
)

// timetable is a week with its days as columns.
type timetable struct {
	Height, HourHigh int
	Hours            []hourMark
	Days             []day
	first, last      int // hours
}

type hourMark struct {
	Y     int
	Label string
}

// day is a column of a timetable.
type day struct {
	Name, X, Width string
	Past           int // pixels from the top
	Now            bool
	Cells          []cell
	Bookings       []booking
}

// timetableOf places the bookings that begin and end on one day. It returns the others, and those
// without room, for rows above it.
func timetableOf(c calendarView, list []booking, v *visit) (t *timetable, rest []booking) {
	t = &timetable{HourHigh: hourHigh, first: firstHour, last: lastHour}
	var midnights []time.Time
	for d := c.from; d.Before(c.until()); d = nextDay(d) {
		midnights = append(midnights, d)
	}
	columns := make([][][]booking, len(midnights)) // of each day, side by side
	for _, b := range list {
		d := slices.IndexFunc(midnights, midnightOf(b.Start.In(v.Zone)).Equal)
		if d < 0 || b.End.After(nextDay(midnights[d])) {
			rest = append(rest, b)
			continue
		}
		k := slices.IndexFunc(columns[d], func(col []booking) bool { return !slices.ContainsFunc(col, b.covers) })
		if k < 0 {
			if k = len(columns[d]); k == besideMax {
				rest = append(rest, b)
				continue
			}
			columns[d] = append(columns[d], nil)
		}
		columns[d][k] = append(columns[d][k], b)
		t.first, t.last = min(t.first, minuteOf(b.Start, midnights[d])/60), max(t.last, (minuteOf(b.drawnEnd(), midnights[d])+59)/60)
	}
	t.Height = (t.last - t.first) * hourHigh
	for h := t.first; h < t.last; h++ {
		t.Hours = append(t.Hours, hourMark{(h - t.first) * hourHigh, time.Date(0, 1, 1, h, 0, 0, 0, time.UTC).Format("15:04")})
	}
	for d, midnight := range midnights {
		t.Days = append(t.Days, t.day(c, midnight, columns[d], v))
	}
	return t, rest
}

func (t *timetable) day(c calendarView, midnight time.Time, columns [][]booking, v *visit) day {
	s := scale{c.from, c.until()}
	x, width := s.at(midnight), s.at(nextDay(midnight))-s.at(midnight)
	y := func(at time.Time) int {
		return min(max(minuteOf(at, midnight)*hourHigh/60-t.first*hourHigh, 0), t.Height)
	}
	out := day{Name: midnight.Format("Monday 2 January"), X: percent(x), Width: percent(width), Past: y(v.Now)}
	out.Now = out.Past > 0 && out.Past < t.Height
	for h := t.first; h < t.last; h++ {
		from := time.Date(midnight.Year(), midnight.Month(), midnight.Day(), h, 0, 0, 0, midnight.Location())
		if to := c.open(from, v); to != "" && from.Add(time.Hour).After(v.Now) {
			out.Cells = append(out.Cells, cell{out.X, strconv.Itoa(y(from)), out.Width, strconv.Itoa(hourHigh), to, c.openTitle(from, v)})
		}
	}
	for k, column := range columns {
		for _, b := range column {
			// A block is as wide as the day, up to the next column in which something is at its time.
			wide := 1
			for k+wide < len(columns) && !slices.ContainsFunc(columns[k+wide], b.covers) {
				wide++
			}
			part := width / float64(len(columns))
			b.X, b.Width = percent(x+float64(k)*part), percent(float64(wide)*part)
			b.Y, b.Height = strconv.Itoa(y(b.Start)), strconv.Itoa(y(b.drawnEnd())-y(b.Start))
			out.Bookings = append(out.Bookings, b)
		}
	}
	slices.SortStableFunc(out.Bookings, func(a, b booking) int { return a.Start.Compare(b.Start) })
	return out
}

// minuteOf returns what clocks show at a time, in minutes of the day that begins at midnight.
func minuteOf(t, midnight time.Time) int {
	switch t = t.In(midnight.Location()); {
	case t.Before(midnight):
		return 0
	case !t.Before(nextDay(midnight)):
		return 24 * 60
	}
	return t.Hour()*60 + t.Minute()
}

func (b booking) drawnEnd() time.Time { return b.Start.Add(max(b.End.Sub(b.Start), blockMin)) }

// covers reports whether two blocks would lie on each other in one column.
func (b booking) covers(o booking) bool {
	return b.Start.Before(o.drawnEnd()) && o.Start.Before(b.drawnEnd())
}
