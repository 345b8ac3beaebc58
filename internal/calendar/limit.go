package calendar

import "math"

// Unlimited returns a capacity that covers any amounts.
func Unlimited() (a Amounts) {
	for r := range a {
		a[r] = math.MaxInt64
	}
	return a
}

// Limited is a holder whose capacity changes over time, such as a project.
type Limited struct {
	Capacity Line // its first step is at the smallest instant
	Held     Line
}

// Excess says that something does not fit into a Limited holder.
type Excess struct {
	// At is the first instant at which it does not fit. Before Until, the same amount would not fit
	// either.
	At, Until            int64
	Resource             Resource
	Want, Held, Capacity int64
}

// Exceeds returns the first instant, not before from, at which want does not fit beside what is held.
// The last step of want must hold nothing.
//
// had is what the asker held before, and is not part of Held. The asker may keep it, also where the
// capacity has shrunk since.
func (l *Limited) Exceeds(want, had *Line, from int64) (Excess, bool) {
	for at := max(from, want.first); at < want.Last(); {
		capacity, held, more := l.Capacity.At(at), l.Held.At(at), want.At(at).Above(had.At(at))
		until := min(l.Capacity.next(at), l.Held.next(at), had.next(at))
		for r, lack := range Lack(more, capacity.Minus(held)) {
			if lack > 0 {
				return Excess{At: at, Until: until, Resource: Resource(r), Want: more[r], Held: held[r], Capacity: capacity[r]}, true
			}
		}
		at = min(until, want.next(at))
	}
	return Excess{}, false
}

// next returns the instant of the first step after an instant; the largest int64 without one.
func (l *Line) next(after int64) int64 {
	if i := l.Find(after) + 1; i < len(l.steps) {
		return l.steps[i].At
	}
	return math.MaxInt64
}
