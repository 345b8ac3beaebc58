package plan

import (
	"cmp"
	"errors"
	"time"

	"vcn/api"
	"vcn/placement"
)

const (
	// grain is the unit to which vcn rounds up the starts that it chooses.
	grain = time.Minute
	// undecidedMax bounds how often a search is taken up again where it ended, after it used up
	// what one call may cost (see placement.Undecided).
	undecidedMax = 4
)

// slotsAt returns the slot that has a given start.
type slotsAt func(start time.Time) slotTimes

// slots returns the draft's slot for each start, and the first start. An asap cluster is
// provisioned now, and its slot counts from the time at which that should be done. It may not
// start after its window, even if it is not ready by then.
func slots(d *draft, lead time.Duration, now time.Time) (slotsAt, time.Time) {
	w := d.window
	first := latest(w.Earliest, now)
	if w.Asap {
		first = now.Add(lead)
		if !w.Latest.IsZero() {
			first = latest(earliest(first, w.Latest), now)
		}
	}
	return func(start time.Time) slotTimes {
		t := slotTimes{start: start, end: w.EndOf(start), provision: start.Add(-lead), lead: lead, grace: d.grace, parkFor: d.parkFor, keepsAddress: d.spec.KeepAddress, pack: packs(&d.spec),
			paravirtual: mayBeParavirtual(d.rolls), undeletePeriod: d.undeletePeriod}
		t.provision = latest(t.provision, now)
		return t
	}, first
}

// findFirst places a draft at the first start of its window. The slot may not pass the
// reservations in starving. Like findSlot, it only reads the inventory.
func findFirst(inv *placement.Inventory, d *draft, lead time.Duration, now time.Time, starving waitlist) (slotTimes, placement.Plan, error) {
	at, first := slots(d, lead, now)
	times := at(first)
	if times.end.Sub(times.start) < api.SlotLengthMin {
		return times, placement.Plan{}, endsTooSoon(d, times)
	}
	if err := cmp.Or(d.overQuota(times), starving.before(times)); err != nil {
		return times, placement.Plan{}, err
	}
	plan, err := inv.Plan(d.request(times))
	return times, plan, err
}

// findSlot finds the first slot of the draft's window that fits, with its seats.
func findSlot(inv *placement.Inventory, d *draft, lead time.Duration, now time.Time, starving waitlist) (slotTimes, placement.Plan, error) {
	times, plan, err := findFirst(inv, d, lead, now, starving)
	var no *placement.NoFit
	if err == nil || !d.window.Latest.After(times.start) || !errors.As(err, &no) {
		return times, plan, err
	}
	next, plan, ok := findLater(inv, d, lead, now, starving)
	if !ok {
		return times, plan, err // what the first start lacks says most
	}
	return next, plan, nil
}

// findLater finds the first slot that fits after the window's first start. It only tries starts
// that leave the whole lead time: an earlier one would hold all that the first start holds, and
// more. So all slots that it tries are equally long.
func findLater(inv *placement.Inventory, d *draft, lead time.Duration, now time.Time, starving waitlist) (slotTimes, placement.Plan, bool) {
	at, first := slots(d, lead, now)
	last := d.window.Latest
	start := first.Add(1)
	if start.Before(now.Add(lead)) {
		start = now.Add(lead)
	}
	around := at(start)
	length := around.until().Sub(around.provision)
	for tries := 0; tries < undecidedMax+2*len(starving); tries++ {
		var allowed bool
		if start, allowed = d.firstWithinQuota(at, start, last); !allowed {
			break
		}
		gap, ok := starving.gap(start.Add(-lead), last.Add(-lead), length)
		if !ok {
			return slotTimes{}, placement.Plan{}, false
		}
		q := d.request(at(gap.from.Add(lead)))
		found, plan, err := inv.Earliest(q, gap.until)
		var undecided *placement.Undecided
		switch {
		case err == nil && d.overQuota(at(found.Add(lead))) != nil:
			start = found.Add(lead)
			tries-- // the next start is beyond a step of the project's line, so this ends
		case err == nil:
			times, plan := rounded(inv, d, at, found.Add(lead), plan, starving)
			return times, plan, true
		case errors.As(err, &undecided):
			start = undecided.Before.Add(lead)
		default:
			start = gap.until.Add(lead + 1)
		}
	}
	return slotTimes{}, placement.Plan{}, false
}

// rounded returns the slot at the next full minute if that fits, or else at start.
func rounded(inv *placement.Inventory, d *draft, at slotsAt, start time.Time, plan placement.Plan, starving waitlist) (slotTimes, placement.Plan) {
	if cut := start.Truncate(grain); !cut.Equal(start) && !cut.Add(grain).After(d.window.Latest) {
		times := at(cut.Add(grain))
		if starving.before(times) == nil && d.overQuota(times) == nil {
			if p, err := inv.Plan(d.request(times)); err == nil {
				return times, p
			}
		}
	}
	return at(start), plan
}

// placeRequest returns what nodes need of placement for a slot.
func placeRequest(nodes []placement.NodeRequest, s slotTimes) placement.Request {
	q := placement.Request{From: s.provision, Until: s.until(), Lead: max(s.start.Sub(s.provision), 0), Nodes: nodes, Clusters: 1, KeepStorage: s.parkFor, Retention: s.undeletePeriod,
		Full: !s.paravirtual}
	if s.keepsAddress { // the state checks the pools for the whole time of the address
		q.Clusters = 0
	}
	if s.pack {
		q.Policy = placement.Together
	}
	return q
}

func packs(s *api.Spec) bool { return s.Placement == api.PlacementPack }
