package calendar

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"
)

// Step says what is held of a host from At until the next step.
type Step struct {
	At int64 // Unix nanoseconds
	Amounts
}

// Line is the step function of what is held of one host. Before the first step nothing is held.
// Neighbouring steps differ, so that equal sets of bookings have equal Lines.
type Line struct {
	steps       []Step // by time, each instant once
	first, last int64  // the instants of the first and the last step: most look-ups need no other
}

// LineOf returns the Line of some steps. They must be in order of time, each instant once. The
// slice is kept: it must not be changed any more.
func LineOf(steps []Step) Line {
	if len(steps) == 0 {
		return Line{}
	}
	return Line{steps, steps[0].At, steps[len(steps)-1].At}
}

// Sum returns the Line of bookings of one host, in any order. Bookings that end before they begin
// hold nothing.
func Sum(bookings ...*Booking) Line {
	var room [4]Step
	return LineOf(slices.Clone(stepsOf(room[:0], bookings)))
}

// Steps returns the steps. They must not be changed.
func (l *Line) Steps() []Step { return l.steps }

// Last returns the instant of the last step; the smallest int64 without one.
func (l *Line) Last() int64 {
	if len(l.steps) == 0 {
		return math.MinInt64
	}
	return l.last
}

// Find returns the index of the step that holds at an instant; -1 before the first step.
//
// It guesses the index by proportion and closes in from there. Bookings are spread over the
// calendar, so this touches fewer cache lines than bisection. At worst it takes twice as many
// comparisons.
func (l *Line) Find(at int64) int {
	n := len(l.steps)
	if n == 0 || at < l.first {
		return -1
	}
	if at >= l.last {
		return n - 1
	}
	part := (float64(at) - float64(l.first)) / (float64(l.last) - float64(l.first))
	guess := min(max(int(part*float64(n-1)), 0), n-2)
	lo, hi, leap := 0, n-1, 1
	if l.steps[guess].At <= at {
		for lo = guess; lo+leap < hi; leap *= 2 {
			if l.steps[lo+leap].At > at {
				hi = lo + leap
				break
			}
			lo += leap
		}
	} else {
		for hi = guess; hi-leap > lo; leap *= 2 {
			if l.steps[hi-leap].At <= at {
				lo = hi - leap
				break
			}
			hi -= leap
		}
	}
	for hi-lo > 1 {
		mid := int(uint(lo+hi) / 2)
		if l.steps[mid].At <= at {
			lo = mid
		} else {
			hi = mid
		}
	}
	return lo
}

// At returns what is held at an instant.
func (l *Line) At(instant int64) Amounts {
	if i := l.Find(instant); i >= 0 {
		return l.steps[i].Amounts
	}
	return Amounts{}
}

// Within yields the steps that overlap [from, until). The first one begins at from, also where
// nothing is held then, and is there even if until is not after from.
func (l *Line) Within(from, until int64) iter.Seq[Step] {
	return func(yield func(Step) bool) {
		i := l.Find(from)
		head := Step{}
		if i >= 0 {
			head = l.steps[i]
		}
		head.At = from
		if !yield(head) {
			return
		}
		for i++; i < len(l.steps) && l.steps[i].At < until; i++ {
			if !yield(l.steps[i]) {
				return
			}
		}
	}
}

// During returns the part of the Line that says what is held in [from, until). It shares the steps.
func (l *Line) During(from, until int64) Line {
	i, end := max(l.Find(from), 0), l.Find(until)+1
	return LineOf(l.steps[i:max(i, end)])
}

// Peak returns the most that is held of each resource at any instant of [from, until).
func (l *Line) Peak(from, until int64) (peak Amounts) {
	l.raise(&peak, l.Find(from), until)
	return peak
}

// SubPeak takes the Peak from an amount, such as a capacity. The time begins with the step with an
// index; -1 stands for the time before the first step.
func (l *Line) SubPeak(a *Amounts, step int, until int64) {
	var peak Amounts
	l.raise(&peak, step, until)
	a.Sub(&peak)
}

// raise raises peak to each step from an index on that begins before until.
func (l *Line) raise(peak *Amounts, step int, until int64) {
	steps := l.steps
	for i := max(step, 0); i < len(steps) && steps[i].At < until; i++ {
		peak.Raise(&steps[i].Amounts)
	}
}

// PeakAt returns the first instant of [from, until) at which most of a resource is held.
func (l *Line) PeakAt(from, until int64, r Resource) int64 {
	at, most := from, int64(0)
	for i := max(l.Find(from), 0); i < len(l.steps) && l.steps[i].At < until; i++ {
		if n := l.steps[i].Amounts[r]; n > most {
			at, most = max(l.steps[i].At, from), n
		}
	}
	return at
}

// Add returns the Line with more bookings of the same host.
func (l *Line) Add(bookings ...*Booking) Line {
	var room [4]Step
	return l.with(stepsOf(room[:0], bookings), 1)
}

// Remove returns the Line without bookings that were added before.
func (l *Line) Remove(bookings ...*Booking) Line {
	var room [4]Step
	return l.with(stepsOf(room[:0], bookings), -1)
}

// Plus returns the sum of two Lines. The last step of other must hold nothing.
func (l *Line) Plus(other Line) Line { return l.with(other.steps, 1) }

// Minus returns the Line without another that was added before.
func (l *Line) Minus(other Line) Line { return l.with(other.steps, -1) }

// with returns l with steps added (sign 1) or taken away (-1). The last of the steps must hold
// nothing.
func (l *Line) with(steps []Step, sign int) Line {
	if len(steps) == 0 {
		return *l
	}
	old := l.steps
	i := l.Find(steps[0].At)
	if i < 0 || old[i].At < steps[0].At {
		i++
	}
	out := make([]Step, i, len(old)+len(steps))
	copy(out, old[:i])
	var nothing Amounts
	base, more, last := &nothing, &nothing, &nothing
	if i > 0 {
		base, last = &old[i-1].Amounts, &old[i-1].Amounts
	}
	for j := 0; j < len(steps); {
		at := steps[j].At
		if i < len(old) && old[i].At <= at {
			at, base = old[i].At, &old[i].Amounts
			i++
		}
		if steps[j].At == at {
			more = &steps[j].Amounts
			j++
		}
		out = append(out, Step{at, *base})
		now := &out[len(out)-1].Amounts
		if sign < 0 {
			now.Sub(more)
		} else {
			now.Add(more)
		}
		if *now == *last { // neighbouring steps differ
			out = out[:len(out)-1]
		} else {
			last = now
		}
	}
	return LineOf(append(out, old[i:]...))
}

// stepsOf appends the sum of bookings of one host to steps, which must be empty. The last step
// holds nothing.
func stepsOf(steps []Step, bookings []*Booking) []Step {
	if len(bookings) == 1 {
		b := bookings[0]
		if from, until, a := Instant(b.From), Instant(b.Until), b.Held(); from < until && !a.IsZero() {
			steps = append(steps, Step{from, a}, Step{At: until})
		}
		return steps
	}
	type event struct {
		at      int64
		booking int32
		ends    bool
	}
	events := make([]event, 0, 2*len(bookings))
	for i, b := range bookings {
		if from, until := Instant(b.From), Instant(b.Until); from < until {
			events = append(events, event{from, int32(i), false}, event{until, int32(i), true})
		}
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	steps = slices.Grow(steps, len(events))
	var now, before Amounts
	for i, e := range events {
		var held Amounts
		held.Raise(&bookings[e.booking].Amounts) // Held, without a copy
		if e.ends {
			now.Sub(&held)
		} else {
			now.Add(&held)
		}
		// All events of one instant count together: a booking that ends when another begins does
		// not overlap it.
		if (i+1 < len(events) && events[i+1].at == e.at) || now == before {
			continue
		}
		steps, before = append(steps, Step{e.at, now}), now
	}
	return steps
}

// Highest returns the Line that holds the larger amount of both at each instant, for each resource.
func (l *Line) Highest(other Line) Line { return combine(*l, other, Amounts.Max) }

// combine returns the Line that holds f of what a and b hold at each instant. f of nothing is
// nothing.
func combine(a, b Line, f func(a, b Amounts) Amounts) Line {
	steps := make([]Step, 0, len(a.steps)+len(b.steps))
	var x, y, last Amounts
	for i, j := 0, 0; i < len(a.steps) || j < len(b.steps); {
		var at int64
		if j == len(b.steps) || i < len(a.steps) && a.steps[i].At <= b.steps[j].At {
			at = a.steps[i].At
		} else {
			at = b.steps[j].At
		}
		if i < len(a.steps) && a.steps[i].At == at {
			x = a.steps[i].Amounts
			i++
		}
		if j < len(b.steps) && b.steps[j].At == at {
			y = b.steps[j].Amounts
			j++
		}
		if now := f(x, y); now != last {
			steps, last = append(steps, Step{at, now}), now
		}
	}
	return LineOf(steps)
}

// Bookings returns one booking for each step that holds something, in order of time. The last step
// of the Line must hold nothing.
func (l *Line) Bookings(host, owner string) []Booking {
	var out []Booking
	for i := range l.steps {
		if s := &l.steps[i]; !s.IsZero() {
			out = append(out, Booking{Host: host, Owner: owner, From: time.Unix(0, s.At).UTC(), Until: time.Unix(0, l.steps[i+1].At).UTC(),
				Amounts: s.Amounts})
		}
	}
	return out
}
