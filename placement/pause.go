package placement

import (
	"errors"
	"slices"
	"time"
)

// SlotPerPause is how many times as long as a pause a slot must be to go on across it.
const SlotPerPause = 10

// Pause is a time in which all hosts are off. Its bookings keep out a slot that is short, or that would start in it.
// A long slot goes on across it.
type Pause struct {
	From, Until time.Time
	Bookings    []Booking
}

// isShortFor reports whether a request is long enough for a pause, whenever it starts.
func (p *Pause) isShortFor(r *Request) bool {
	return p.Until.Sub(p.From) <= r.Until.Sub(r.From)/SlotPerPause
}

// isBridgedBy reports whether a request goes on across a pause.
func (p *Pause) isBridgedBy(r *Request) bool {
	return p.isShortFor(r) && p.From.After(r.From.Add(r.Lead)) && p.From.Before(r.Until)
}

// SetPauses says which of the inventory's bookings are those of pauses. It books nothing.
func (inv *Inventory) SetPauses(pauses []Pause) { inv.pauses = pauses }

// Lift returns the inventory without some pauses. That is inv itself if it has none of them, and else a Clone.
func (inv *Inventory) Lift(pick func(Pause) bool) *Inventory {
	if !slices.ContainsFunc(inv.pauses, pick) {
		return inv
	}
	c := inv.Clone()
	c.pauses = nil
	for _, p := range inv.pauses {
		if pick(p) {
			c.Remove(p.Bookings...)
		} else {
			c.pauses = append(c.pauses, p)
		}
	}
	return c
}

// Across lifts the pauses across which a request goes on.
func (inv *Inventory) Across(r Request) *Inventory {
	return inv.Lift(func(p Pause) bool { return p.isBridgedBy(&r) })
}

// Earliest returns the first start, not before r.From and not after last, at which r fits with its
// length kept. The candidates are r.From and the instants at which a booking on a usable host ends.
// The result is the first of them at which Plan succeeds. If there is none, the error is the *NoFit
// of r.From. The error is *Undecided where the call has reached its limits. It wraps ErrInvalid
// where that of Plan would, and if last is before r.From.
func (inv *Inventory) Earliest(r Request, last time.Time) (time.Time, Plan, error) {
	ahead := func(p Pause) bool { return p.isShortFor(&r) && p.From.After(r.From.Add(r.Lead)) }
	from, plan, err := inv.Lift(ahead).firstFree(r, last)
	startsIn := func(p Pause) bool { return ahead(p) && !p.From.After(from.Add(r.Lead)) && from.Before(p.Until) }
	i := slices.IndexFunc(inv.pauses, startsIn)
	if err != nil || i < 0 {
		return from, plan, err
	}
	if later := r; !inv.pauses[i].Until.After(last) {
		later.From = inv.pauses[i].Until
		later.Until = later.From.Add(r.Until.Sub(r.From))
		from, plan, err = inv.Earliest(later, last)
		if _, undecided := errors.AsType[*Undecided](err); err == nil || undecided {
			return from, plan, err
		}
	}
	_, err = inv.Plan(r)
	return time.Time{}, Plan{}, err
}

// Longest returns the latest end, at most r.Until and at least r.From+min, for which r fits from
// r.From on. The only candidates are r.Until, the instants at which a booking begins, and the ends whose retention
// lasts until such an instant.
//
// It is exact for requests of one shape per class. For mixed shapes it plans the EndsTriedMax
// latest ends for which there is enough in total. If all of them fail it bisects the rest, and may
// miss a later end.
//
// If r.From+min does not fit either, the error is the *NoFit of that slot. The error wraps
// ErrInvalid where that of Plan would, and if min is longer than the slot or not positive.
func (inv *Inventory) Longest(r Request, min time.Duration) (time.Time, Plan, error) {
	until, plan, err := inv.Across(r).longest(r, min)
	shorter := r
	shorter.Until = until
	tooLongNow := func(p Pause) bool { return p.isBridgedBy(&r) && p.From.Before(until) && !p.isShortFor(&shorter) }
	if err == nil && slices.ContainsFunc(inv.pauses, tooLongNow) {
		return inv.Longest(shorter, min)
	}
	return until, plan, err
}
