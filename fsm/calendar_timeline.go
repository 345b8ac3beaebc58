package fsm

import (
	"slices"

	"vcn/internal/calendar"
)

// Amounts, Step and Booking are those of the calendar.
type (
	Amounts = calendar.Amounts
	Step    = calendar.Step
	Booking = calendar.Booking
)

// timelinePart is a row with some steps of a host's line, at least one. All parts of a host
// together are the sum of its bookings over time. The steps never change once they are stored.
//
// The line is kept in parts because a booking copies the parts that it overlaps. The line of
// Identifiers grows with everything that is booked anywhere: in one piece it would be copied whole
// for each booking.
type timelinePart struct {
	Host  string
	steps []Step
}

const tabTimeline table[timelinePart] = "timeline"

var _ = registerTable(tabTimeline, schema[timelinePart]{
	derived: true,
	id:      func(p *timelinePart) string { return key(p.Host, int(p.at())) },
})

const tabBookings table[Booking] = "bookings"

var _ = registerTable(tabBookings, schema[Booking]{
	derived: true,
	id:      func(b *Booking) string { return key(b.Owner, b.Host, b.From, b.Until) },
	indexes: []index[Booking]{
		{"host", func(b *Booking) string { return key(b.Host, b.Until, b.From, b.Owner) }},
	},
	checks: []func(*View) error{(*View).checkBookings},
})

const (
	partMax = 32 // steps of one part
	partMin = 8  // a part with fewer steps is joined with the next one
)

func (p *timelinePart) at() int64 { return p.steps[0].At }

// line returns the whole line of a host.
func (r reader) line(host string) calendar.Line {
	return joined(all(scan[timelinePart](r, tabTimeline, "id", key(host))))
}

// lineAround returns a part of a host's line that is right within [lo, hi].
func (r reader) lineAround(host string, lo, hi int64) calendar.Line {
	return joined(r.parts(host, lo, hi))
}

// parts returns the rows with the steps within [lo, hi], and the one before them, so that
// neighbouring steps can be compared. If the last row is small, the next one is there too, to be
// joined with it.
func (r reader) parts(host string, lo, hi int64) []*timelinePart {
	var out []*timelinePart
	for p := range back[timelinePart](r, tabTimeline, "id", key(host, int(lo-1))) {
		if p.Host == host {
			out = append(out, p)
		}
		break
	}
	for p := range from[timelinePart](r, tabTimeline, "id", key(host, int(lo))) {
		small := len(out) > 0 && len(out[len(out)-1].steps) < partMin
		if p.Host != host || p.at() > hi && !small {
			break
		}
		out = append(out, p)
	}
	return out
}

// joined returns the line of some parts that follow one another.
func joined(parts []*timelinePart) calendar.Line {
	switch len(parts) {
	case 0:
		return calendar.Line{}
	case 1:
		return calendar.LineOf(parts[0].steps)
	}
	n := 0
	for _, p := range parts {
		n += len(p.steps)
	}
	steps := make([]Step, 0, n)
	for _, p := range parts {
		steps = append(steps, p.steps...)
	}
	return calendar.LineOf(steps)
}

// window is the part of a host's line that a booking reads and changes.
type window struct {
	parts []*timelinePart
	line  calendar.Line // of the parts
}

func (r reader) window(b *Booking) window {
	parts := r.parts(b.Host, calendar.Instant(b.From), calendar.Instant(b.Until))
	return window{parts, joined(parts)}
}

// book adds a booking to the table and to the host's line.
func (t *tx) book(b *Booking) { t.bookIn(b, t.window(b)) }

// bookIn does the same where the booking's window is known.
func (t *tx) bookIn(b *Booking, w window) {
	t.put(tabBookings, b)
	t.replace(b.Host, w.parts, w.line.Add(b))
}

// unbook takes a booking away.
func (t *tx) unbook(b *Booking) {
	t.del(tabBookings, b)
	w := t.window(b)
	t.replace(b.Host, w.parts, w.line.Remove(b))
	t.eased = append(t.eased, b.Host)
}

// unbookAll takes all bookings of an owner away, and returns them.
func (t *tx) unbookAll(owner string) []*Booking {
	had := all(scan[Booking](t.reader, tabBookings, "id", key(owner)))
	for _, b := range had {
		t.unbook(b)
	}
	return had
}

// replace writes a line in place of some parts. It cuts the line into parts of equal length.
func (t *tx) replace(host string, old []*timelinePart, line calendar.Line) {
	steps := line.Steps()
	var parts []*timelinePart
	for n := (len(steps) + partMax - 1) / partMax; n > 0; n-- {
		size := (len(steps) + n - 1) / n
		parts = append(parts, &timelinePart{host, steps[:size:size]})
		steps = steps[size:]
	}
	for _, p := range old {
		if !slices.ContainsFunc(parts, func(now *timelinePart) bool { return now.at() == p.at() }) {
			t.del(tabTimeline, p)
		}
	}
	for _, p := range parts {
		t.put(tabTimeline, p)
	}
	t.moved = append(t.moved, hostChange{t.index, host})
}
