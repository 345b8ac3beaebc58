package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Maintenance says what a maintenance of a host in [start, end) does to reservations. It changes
// nothing: promises move once it is planned.
func (p *Planner) Maintenance(host model.Host, start, end, now time.Time) (moves, stays, runs []string) {
	v, inv := p.snapshot()
	m := model.Maintenance{Start: start, End: end}
	inv.Add(calendar.Booking{Host: host.ID, From: start, Until: end, Amounts: host.Capacity()})
	var booked []model.Reservation
	for r := range v.EachReservationOn(host.ID) {
		switch {
		case !m.Meets(r):
		case r.Running():
			runs = append(runs, refOf(r))
		case r.State == api.StateBooked:
			booked = append(booked, *r)
		}
	}
	slices.SortFunc(booked, func(a, b model.Reservation) int { return cmp.Compare(Rank(&a), Rank(&b)) })
	for i := range booked {
		r := &booked[i]
		held := v.BookingsOf(r.ID)
		inv.Remove(held...)
		q := placeRequest(nodeRequests(r.Nodes, true), timesOf(r))
		q.From = latest(q.From, now)
		open := withoutClosures(inv, r).Clone()
		if !r.Kept {
			open.Add(closedFor(v, r)...)
		}
		plan, err := open.Plan(unpinned(q, r.Kept))
		if err != nil {
			inv.Add(held...)
			stays = append(stays, refOf(r))
			continue
		}
		inv.Add(plan.Bookings(q)...)
		moves = append(moves, refOf(r))
	}
	return moves, stays, runs
}

func refOf(r *model.Reservation) string { return r.Project + "/" + r.Name }

// closedFor returns bookings that keep the disks of a promise away from hosts that are under
// maintenance in its time.
func closedFor(v *fsm.View, r *model.Reservation) []calendar.Booking {
	var out []calendar.Booking
	for h := range v.EachHost() {
		if m := h.Meeting(r); m != nil {
			out = append(out, calendar.Booking{Host: h.ID, From: m.Start, Until: m.End, Amounts: h.Capacity().Only(calendar.ByDisk)})
		}
	}
	return out
}

// avoidMaintenance returns a plan for a new slot that has no disk on a host under maintenance in that
// slot. The disks would have to move then. If other hosts have no room,
// it returns the plan that was found.
func avoidMaintenance(v *fsm.View, inv *placement.Inventory, d *draft, s slotTimes, found placement.Plan) placement.Plan {
	slot := &model.Reservation{Provision: s.provision, End: s.end, Grace: s.grace}
	seen, meets := map[string]bool{}, false
	for _, n := range found.Nodes {
		if !meets && !seen[n.Storage] {
			h, _ := v.Host(n.Storage)
			seen[n.Storage], meets = true, h.Meeting(slot) != nil
		}
	}
	if !meets {
		return found
	}
	inv = inv.Clone()
	inv.Add(closedFor(v, slot)...)
	if other, err := inv.Plan(d.request(s)); err == nil {
		return other
	}
	return found
}

// storeWarnings names the stores of a planned reservation that are under maintenance in its slot.
func storeWarnings(v *fsm.View, r *model.Reservation) (out []api.Warning) {
	for _, h := range stores(v) {
		m := h.Meeting(r)
		if m != nil && slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Location().On(h.ID) }) {
			out = append(out, warning.StoreMaintenance(h.Name, m.Span()))
		}
	}
	return out
}
