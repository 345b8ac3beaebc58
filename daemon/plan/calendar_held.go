package plan

import (
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// held returns what the listed reservations hold of some hosts or stocks of devices, of the resources that have one
// of some uses. The time for provisioning and cleaning is left out, so an entry has the times that were booked.
func (o overview) held(hosts map[string]bool, use calendar.Use) (out []api.OverviewHeld) {
	for _, r := range o.listed {
		add := func(from, until time.Time, a calendar.Amounts) {
			if a = a.Only(use); a.IsZero() || !from.Before(until) {
				return
			}
			h := api.OverviewHeld{Reservation: r.ID, From: from.UTC(), Until: until.UTC()}
			fillHeld(&h, a)
			out = append(out, h)
		}
		fixed, extra := nodeNeedsOn(r, hosts)
		start := r.Start
		for _, p := range r.Periods {
			if !p.End.IsZero() {
				add(p.Start, p.End, fixed)
				start = model.Latest(start, p.End)
			}
		}
		if r.State != api.StateBooked && !r.Running() {
			continue
		}
		add(start, r.End, fixed)
		for _, until := range slices.SortedFunc(maps.Keys(extra), time.Time.Compare) {
			add(o.now, until, extra[until])
		}
	}
	return out
}

// nodeNeedsOn returns what the fixed nodes of a reservation need of some hosts, and what its extra workers need by
// their promised ends.
func nodeNeedsOn(r *model.Reservation, hosts map[string]bool) (fixed calendar.Amounts, extra map[time.Time]calendar.Amounts) {
	extra = map[time.Time]calendar.Amounts{}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Extra() {
			extra[n.Until] = extra[n.Until].Plus(needsOn(n, hosts))
		} else {
			fixed = fixed.Plus(needsOn(n, hosts))
		}
	}
	return fixed, extra
}

// needsOn returns what a node needs of some hosts or stocks of devices.
func needsOn(n *model.Node, hosts map[string]bool) (needs calendar.Amounts) {
	if hosts[n.Host] {
		needs = needs.Plus(n.Needs())
	}
	if hosts[n.Location().Server()] {
		needs = needs.Plus(n.DiskNeeds())
	}
	for pool, count := range n.Devices.All() {
		if hosts[calendar.Kind(pool).StockOf(n.Host)] {
			needs[calendar.Units] += int64(count)
		}
	}
	return needs
}
