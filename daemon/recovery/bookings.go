package recovery

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm"
	"vcn/fsm/model"
)

// No host has a record of a reservation before it begins. So a booking is as the restored state has it.

// unknownCluster is the last user of homes that a cluster may have had. With the booking's own ID, the next recovery
// would take this guess for proof that the booking has run.
const unknownCluster = "unknown"

// followKeptHomes brings a booking up to the data volume that atEnd.keepHomes has made for it.
func (m *merger) followKeptHomes(c *cluster) {
	r := &c.Reservation
	id := fsm.HomeDiskID(r.ID)
	kept := m.volume(func(v *volume) bool { return v.ID == id })
	if kept == nil {
		return
	}
	restored, _ := m.state.DataVolume(id)
	hasRun := kept.Last == r.ID && restored.Last != r.ID
	cameAndWent := !kept.Named() && r.HomeVolume == ""
	if hasRun || cameAndWent {
		c.ended = endedSince
		return
	}
	if kept.Named() && kept.Name != r.HomeVolume {
		end := *cmp.Or(r.Spec.AtEnd, &api.AtEnd{})
		end.KeepHomes = kept.Name
		r.Spec.AtEnd, r.HomeVolume, r.Nodes[0].HomeBytes = &end, kept.Name, 0
	}
	if kept.Last == "" && m.mayBeAhead(kept) {
		kept.Last = unknownCluster // the state deletes homes at once that it believes no cluster has had
	}
}

// followRunVolume ends a booked run whose volume it has had and given back since. Otherwise its command would start again.
func (m *merger) followRunVolume(c *cluster) {
	r := &c.Reservation
	if r.Spec.Run == nil || model.Parks(r) {
		return
	}
	used := m.volume(func(v *volume) bool { return v.Project == r.Project && v.Last == r.ID && v.Reservation != r.ID })
	if used == nil {
		return
	}
	if restored, _ := m.state.DataVolume(used.ID); restored.Last != r.ID {
		c.ended = "it has begun and ended in the time that the restored control state has missed, and its outcome is lost"
		m.out.Ran = append(m.out.Ran, r.ID)
	}
}

// awaitAbsentStores holds a booking back that may have begun on a store which has not answered. It would get blank homes
// in place of those that are there.
func (m *merger) awaitAbsentStores(c *cluster) {
	r := &c.Reservation
	if r.State != api.StateBooked || !m.mayHaveBegun(c) {
		return
	}
	for i := range r.Nodes {
		r.Nodes[i].Fence(m.firstGeneration())
	}
	for _, h := range m.state.Hosts() {
		absent := m.byID[h.ID] == nil && h.Status != model.HostForgotten
		if absent && r.Nodes[0].HomeBytes > 0 && slices.Contains(h.Classes, api.ClassStorage) {
			r.Vacate(h.ID, m.state.Index())
			c.notes = append(c.notes, "it does not start until host "+h.Name+" is back or is forgotten, because that may have its homes")
		}
	}
}

func (m *merger) mayHaveBegun(c *cluster) bool {
	return c.Reservation.Provision.Before(m.state.Gap().To) || slices.ContainsFunc(m.newerThan(c.index), func(h *host) bool {
		_, runs := h.Assignment.Clusters[c.Reservation.ID]
		return runs
	})
}

// warnOfLostChanges asks the owners of bookings to check them, once for each series. A lost
// extension would cost its owner the homes.
func (m *merger) warnOfLostChanges() {
	warned := map[string]bool{}
	for i := range m.out.Clusters {
		r := &m.out.Clusters[i].Reservation
		if r.Placed() || warned[r.Course()] {
			continue
		}
		warned[r.Course()] = true
		stale := event.BookingMayBeStale{Cluster: r.Name, Series: r.Series != "", Since: m.state.Gap().From.UTC()}
		m.out.Events = append(m.out.Events, model.Event{Reservation: r.ID}.With(stale))
	}
}
