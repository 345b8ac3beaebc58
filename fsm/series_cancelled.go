package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// IsRebooked reports whether an occurrence is cancelled, and a later booking of its series has taken its time or its name.
// People then no longer see the cancellation.
func (r reader) IsRebooked(cancelled *model.Reservation) bool {
	if cancelled.State != api.StateCancelled {
		return false
	}
	if s, _ := get(r, tabSeries, key(cancelled.Series)); s.Spec.Slot.Repeat == "" {
		return false // the clusters of several people all have the same time
	}
	for o := range scan(r, tabReservations, "series", key(cancelled.Series)) {
		overlaps := o.Start.Before(cancelled.End) && cancelled.Start.Before(o.End)
		isNewer := o.State != api.StateCancelled || o.Created.After(cancelled.Created)
		if o.ID != cancelled.ID && isNewer && (overlaps || o.Name == cancelled.Name && o.Created.After(cancelled.Created)) {
			return true
		}
	}
	return false
}

// RestoreTemplate returns the reservation that books a cancelled occurrence again. It has the slot, the nodes and the software
// of that occurrence. It has the accounts that both the next occurrence and an added one would have. Its reach, ports and
// volumes are its own, as far as an added occurrence would have them too. So it undoes no later restriction of the series.
func (v *View) RestoreTemplate(cancelled *model.Reservation) *model.Reservation {
	added, _ := v.OccurrenceTemplate(cancelled.Series)
	limit := ceilingOf(cancelled)
	limit.Users, limit.AllMembers = added.Spec.Users, added.Spec.AllMembers
	current := v.Course(cancelled.Series).Current
	if i := slices.IndexFunc(current, func(d *model.Reservation) bool { return d.Live() && d.Start.After(cancelled.Start) }); i >= 0 {
		limit.Users, limit.AllMembers = current[i].Spec.Users, current[i].Spec.AllMembers
	}
	c, r := lowerCeiling(*limit, &added.Spec, &added.Spec), *cancelled
	r.Spec.Users, r.Spec.AllMembers, r.Spec.Volumes = c.Users, c.AllMembers, c.Volumes
	r.Spec.Reach, r.Spec.ReachFrom, r.Spec.Expose = c.Reach, c.ReachFrom, c.Expose
	r.Users = accountsAfter(added.Users, r.Spec)
	return &r
}
