package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// homesStay reports whether the homes of a cluster that ends will be read afterwards.
func (t *tx) homesStay(r *model.Reservation) bool {
	v, ok := t.clusterHomes(r)
	if !ok || !t.has(deferredDeletion) {
		return false
	}
	if v.Unused || v.Loss != nil || t.locationGone(v.Location()) {
		return false
	}
	return t.BeingRead(v) || !r.Purge && (t.keepDeleted() > 0 || len(lastCopies(v, api.CauseEnded)) > 0)
}

// endOf returns why the homes of a reservation that ends are deleted.
func endOf(r *model.Reservation, why string) model.Deletion {
	if r.Purge {
		return model.Deletion{Cause: api.CauseAsked, Why: why, Purge: true}
	}
	return model.Deletion{Cause: api.CauseEnded, Why: why}
}

// deleteHomes makes the homes of a cluster that has stopped for good a deleted volume, which takes over their booking.
func (e *edit) deleteHomes() {
	t, r := e.t, e.r
	v, ok := t.clusterHomes(r)
	stillNeeded := r.Outcome == api.StateParked || r.Bound && !r.NodesGone
	if !ok || !t.has(deferredDeletion) || stillNeeded {
		return
	}
	if r.UndeletePeriod > 0 {
		r.HomesDeleted, e.dirty = true, true
		t.rehold(r)
	}
	row := *v
	t.recordHomes(&row, r)
	t.deleteData(&row, endOf(r, r.Name+" has ended"))
}

// purgeHomes notes that the homes of a reservation are not to be taken back, whether they are deleted yet or not.
func (t *tx) purgeHomes(r *model.Reservation, who string) {
	if r.Purge = true; r.Live() {
		t.save(clone(r))
	}
	if v, ok := t.deletedHomes(r); ok {
		t.deleteData(v, endOf(r, by("deleted", who)))
	}
}

// deletedHomes returns the homes that were deleted at the end of a reservation, if they can still be taken back.
func (t *tx) deletedHomes(r *model.Reservation) (*model.DataVolume, bool) {
	v, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(homeDiskID(r.ID)))
	return v, ok && v.Recoverable() && v.Deleted.Of == r.ID
}

// leaveHomes is called when a reservation is closed. The cluster's disk is deleted by then. The
// project's goes if it is not to be kept after all, or if no cluster has ever had it.
func (t *tx) leaveHomes(r *model.Reservation) {
	if v, ok := t.clusterHomes(r); ok {
		t.forgetData(v)
	}
	v, ok := t.dataVolume(r.Project, r.HomeVolume)
	if r.HomeVolume == "" || !ok || v.ID != homeDiskID(r.ID) || len(t.usersOf(v)) > 0 {
		return
	}
	mayHaveRun := t.tookCensus() && !v.Unused // in the time that a restored state has missed
	switch _, copied := t.copyOf(v); {
	case copied:
	case v.Last == "" && !mayHaveRun:
		t.deleteData(v, model.Deletion{Cause: api.CauseEmpty, Why: r.Name + " has ended before it had homes"})
	case r.Spec.KeptHomes() == "" && (v.Last == r.ID || v.Last == ""):
		t.deleteData(v, endOf(r, "the homes of "+r.Name+" were not to be kept"))
	}
}

// homesVolumeID returns the id of the volume that has the homes of a reservation. The volume need not exist.
func (t *tx) homesVolumeID(r *model.Reservation) string {
	if name := r.Spec.HomeVolume(); name != "" {
		if v, ok := t.dataVolume(r.Project, name); ok {
			return v.ID
		}
	}
	return homeDiskID(r.ID)
}

// closedEvent returns the event for a reservation that has just been closed. homes is its homesVolumeID from before.
func (t *tx) closedEvent(r *model.Reservation, homes string, started bool) event.ClusterClosed {
	e := event.ClusterClosed{Cluster: r.Name, Outcome: r.State, Reason: api.Stored(r.Message)}
	v, exists := get[model.DataVolume](t.reader, tabDataVolumes, key(homes))
	switch {
	case exists && v.Present() && t.dataLost(&v) != "":
		e.Fate, e.Homes = event.HomesLost, v.Name
	case exists && v.Present():
		e.Fate, e.Homes, e.Until = event.HomesOnVolume, v.Name, v.Expires
	case exists && v.Recoverable() && !v.Overdue:
		e.Fate, e.Homes, e.Until, e.Unbooked = event.HomesRecoverable, v.Name, v.Expires, !v.BooksCapacity()
	case exists && v.Recoverable():
		e.Fate = event.HomesCopying
	case !started && (r.Spec.HomeVolume() == "" || v.GoneCause == api.CauseEmpty):
		e.Fate = event.HomesNeverMade
	case r.Purge:
		e.Fate = event.HomesPurged
	default:
		e.Fate = event.HomesGone
	}
	return e
}
