package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// closures returns the shutdowns of the site. The inventory has each as a maintenance of every host. The state does not
// book them, because a cluster that runs across one must still be able to grow and to fail over.
func closures(v *fsm.View) (out []model.Maintenance) {
	for _, s := range v.Shutdowns() {
		m := model.Maintenance{ID: s.ID, Start: s.Start, End: s.End, By: s.By, Reason: "the site is shut down: " + s.Reason}
		if s.Stage == api.ShutdownStarting {
			m.End = s.WaitUntil
		}
		out = append(out, m)
	}
	return out
}

// closuresWithin returns those of a list that meet [from, until).
func closuresWithin(list []model.Maintenance, from, until time.Time) []model.Maintenance {
	return slices.DeleteFunc(slices.Clone(list), func(m model.Maintenance) bool { return !m.Start.Before(until) || !from.Before(m.End) })
}

// closureBookings returns what some closures hold of the hosts.
func closureBookings(v *fsm.View, list []model.Maintenance) (out []calendar.Booking) {
	for _, m := range list {
		for _, h := range v.Machines() {
			m.Cover(&h)
			out = append(out, *m.Booking(h.ID))
		}
	}
	return out
}

// pauses returns the closures as placement knows them. It lets a long slot go on across a short one.
func pauses(v *fsm.View) (out []placement.Pause) {
	for _, m := range closures(v) {
		out = append(out, placement.Pause{From: m.Start, Until: m.End, Bookings: closureBookings(v, []model.Maintenance{m})})
	}
	return out
}

// withoutClosures returns the inventory without the closures that do not bind a reservation: all for a cluster that runs,
// and for a promise those that it meets already. It does not change inv.
func withoutClosures(inv *placement.Inventory, r *model.Reservation) *placement.Inventory {
	return inv.Lift(func(p placement.Pause) bool {
		meets := p.From.Before(model.HeldUntil(r)) && r.Provision.Before(p.Until)
		return r.Running() || r.State == api.StateBooked && meets
	})
}

// closureCauses names the closures at whose time hosts are short.
func closureCauses(v *fsm.View, no *placement.NoFit) (out []api.Cause) {
	if no == nil {
		return nil
	}
	for _, m := range closures(v) {
		if slices.ContainsFunc(no.Shortages, func(s placement.Shortage) bool { return !s.At.Before(m.Start) && s.At.Before(m.End) }) {
			out = append(out, api.Cause{Text: m.Span() + " " + m.Reason})
		}
	}
	return out
}
