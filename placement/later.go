package placement

import (
	"errors"
	"slices"
	"time"
)

// A host that Returns is unusable only for slots that begin soon. The inventory has a second fleet in which such hosts
// are usable, and takes that for each request that begins at the time of SetReturn or later.

// afterReturns returns the fleet in which the hosts that return are usable; nil if none does.
func (f *fleet) afterReturns() *fleet {
	if !slices.ContainsFunc(f.hosts, func(h Host) bool { return h.Returns }) {
		return nil
	}
	hosts := slices.DeleteFunc(slices.Clone(f.hosts), func(h Host) bool { return h.stock != "" }) // they follow their hosts
	for i := range hosts {
		if h := &hosts[i]; h.Returns {
			h.Unusable, h.Returns = "", false
		}
	}
	return newFleet(hosts)
}

// SetReturn sets the time from which all hosts that return are usable.
func (inv *Inventory) SetReturn(at time.Time) { inv.returnAt = at }

// from returns the inventory for slots that begin at a time.
func (inv *Inventory) from(start time.Time) *Inventory {
	if inv.later == nil || start.Before(inv.returnAt) {
		return inv
	}
	c := inv.Clone()
	c.fleet = c.later
	c.last.Store(nil)
	return c
}

// earliestAroundReturn is Earliest for a search that begins before hosts return, and ends after that.
func (inv *Inventory) earliestAroundReturn(r Request, last time.Time) (time.Time, Plan, error) {
	start, plan, err := inv.earliest(r, inv.returnAt)
	if _, undecided := errors.AsType[*Undecided](err); err == nil || undecided {
		return start, plan, err
	}
	r.From, r.Until = inv.returnAt.In(r.From.Location()), inv.returnAt.Add(r.Until.Sub(r.From)).In(r.Until.Location())
	return inv.from(r.From).earliest(r, last)
}
