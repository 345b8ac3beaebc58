package fsm

import (
	"fmt"
	"maps"
	"slices"

	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// PoolsRetire takes identifiers out of the pools: all that it names, or none. Clusters keep those that they have or
// were promised. What is not in a pool is left alone, so the command may be repeated.
//
// The rest must suffice for all that is booked, also for the clusters that have retired identifiers. So the calendar
// needs to know nothing of them, and is never overbooked.
type PoolsRetire struct {
	Ranges []PoolRange // as readInterval reads them
	By     string
}

var _ = register[PoolsRetire](TypePoolsRetire)

func (c PoolsRetire) apply(t *tx) error {
	old, err := t.meta()
	if err != nil {
		return err
	}
	m := *old
	for _, r := range c.Ranges {
		retired, err := t.retireRange(&m.Pools, r)
		if err != nil {
			return err
		}
		for _, piece := range retired {
			t.emit("", "", event.PoolRangeRetired{Pool: event.PoolKind(r.Kind), Range: piece.Text, By: actorOf(c.By)})
		}
	}
	t.put(tabMeta, &m)
	t.state.HostsIndex = t.index // the pools are a host to the waitlist
	return nil
}

// retireRange moves what a pool has of a range to the retiring ones, and returns that.
func (t *tx) retireRange(p *Pools, r PoolRange) ([]PoolRange, error) {
	cut, err := p.readInterval(r)
	if err != nil {
		return nil, err
	}
	retired, rest := p.splitParts(p.parts(r.Kind), cut)
	if len(retired) == 0 {
		return nil, nil
	}
	if len(rest) == 0 {
		return nil, fmt.Errorf("no %s would be left: %w", PoolNames[r.Kind], ErrState)
	}
	for _, piece := range slices.Concat(retired, rest) {
		if _, err := p.readRange(piece); err != nil {
			return nil, err
		}
	}
	added := replaceKind(p.Added, r.Kind, rest[1:])
	if len(added) > poolRangesMax {
		return nil, wrongPool(poolFields[r.Kind], r.Text, fmt.Sprintf("a whole range, or an end of one: the pools would have more than %d added ranges", poolRangesMax))
	}
	if *p, err = p.With(rest[0]); err != nil {
		return nil, err
	}
	p.Added, p.Retiring = added, slices.Concat(p.Retiring, retired)
	booked := t.clustersBooked(t.now) + int(t.overrun(Identifiers, t.now)[calendar.Units])
	if left := p.size(r.Kind); booked > left {
		return nil, tooFewLeft(booked, left, PoolNames[r.Kind])
	}
	return retired, nil
}

// replaceKind returns a new list, which has other ranges of one kind. It is nil if it is empty, as after a snapshot.
func replaceKind(ranges []PoolRange, kind string, with []PoolRange) (out []PoolRange) {
	for _, r := range ranges {
		if r.Kind != kind {
			out = append(out, r)
		}
	}
	return append(out, with...)
}

// stopRetiring takes a range that was added again out of the retiring ones.
func (p *Pools) stopRetiring(added PoolRange) {
	cut, _ := p.readInterval(added) // addRange has checked it
	_, rest := p.splitParts(p.retiringParts(added.Kind), cut)
	p.Retiring = replaceKind(p.Retiring, added.Kind, rest)
}

// holdersOf returns PROJECT/NAME for each identifier of a range that is leased or promised, sorted.
func (r reader) holdersOf(x part) []string {
	holders := map[string]string{}
	for l := range scan[model.Lease](r, tabLeases, "id", key(x.Kind)) {
		if holder, err := r.reservation(l.Reservation); err == nil && x.has(l.Value) {
			holders[l.Value] = holder.Project + "/" + holder.Name
		}
	}
	for a := range scan[model.Address](r, tabAddresses, "id", "") {
		if a.Promised() && x.has(a.Value) {
			holders[a.Value] = a.Project + "/" + a.Name
		}
	}
	return slices.Sorted(maps.Values(holders))
}

// reconcileRetiring runs after each command, and looks at the retiring ranges if that may have freed one.
func (t *tx) reconcileRetiring() {
	for _, w := range t.writes {
		switch w.old.(type) {
		case *Meta, *model.Lease, *model.Address:
			t.dropFreeRanges()
			return
		}
	}
}

// dropFreeRanges forgets the retiring ranges of which nobody has an identifier.
func (t *tx) dropFreeRanges() {
	old, err := t.meta()
	if err != nil || len(old.Pools.Retiring) == 0 {
		return
	}
	m := *old
	m.Pools.Retiring = nil
	for _, kind := range PoolKinds {
		for _, x := range old.Pools.retiringParts(kind) {
			if len(t.holdersOf(x)) > 0 {
				m.Pools.Retiring = append(m.Pools.Retiring, x.PoolRange)
			} else {
				t.emit("", "", event.PoolRangeFreed{Pool: event.PoolKind(kind), Range: x.Text})
			}
		}
	}
	if len(m.Pools.Retiring) < len(old.Pools.Retiring) {
		t.put(tabMeta, &m)
	}
}
