package fsm

import (
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// keepsWithoutRight reports whether a reservation has a volume that its owner may not mount. Access to files has its
// own rule, in FileAccessFault.
func (r reader) keepsWithoutRight(res *model.Reservation, d *model.DataVolume) bool {
	return !res.IsFileAccess() && !r.MayMount(r.AsOwner(res.Project, r.OwnershipOf(res).Owner), d)
}

// OpenIn names the live reservations that have a private volume or one of its own snapshots, although their owners may not mount it.
func (v *View) OpenIn(d *model.DataVolume) (names []string) {
	if !d.Private() {
		return nil
	}
	// Only the index of names is read, because this is asked for each row of a list.
	for r := range scan(v.reader, tabReservations, "name", key(d.Project)) {
		for _, m := range r.Mounts() {
			has, ok := v.dataVolume(r.Project, m.Name)
			if ok && v.descendsFrom(has, d) && r.Names(has) && v.keepsWithoutRight(r, has) {
				names = append(names, r.Name)
				break
			}
		}
	}
	return names
}

// copyChainMax bounds a walk from a snapshot to its originals. Restores in place can close such a chain to a loop.
const copyChainMax = 64

// descendsFrom reports whether a volume is another one, or a snapshot that follows it, or a snapshot of such a snapshot.
func (r reader) descendsFrom(d, original *model.DataVolume) bool {
	for range copyChainMax {
		if !FollowsOriginal(d, ownerOf(original)) {
			return false
		}
		if d.ID == original.ID || original.HasID(d.SnapshotOf()) {
			return true
		}
		var ok bool
		if d, ok = first(r, tabDataVolumes, "id", key(d.SnapshotOf())); !ok {
			break
		}
	}
	return false
}

// evictVolume takes a volume and its own copies out of the bookings that have not begun, and whose owners may not mount them.
// If owner is not empty, only that owner's bookings lose them. It reports whether any booking has changed.
func (t *tx) evictVolume(volume *model.DataVolume, owner string) (evicted bool) {
	if t.inRecovery() && !t.state.Recovery.Merged { // a booking may have begun in the time that the state has missed
		return false
	}
	v, ok := first(t.reader, tabDataVolumes, "id", key(volume.ID))
	if !ok {
		return false
	}
	for _, d := range t.withOwnCopies(v) {
		for _, r := range t.usersOf(d) {
			hasNotBegun := !r.Kept && (r.State == api.StateBooked || r.State == api.StateWaitlisted)
			if hasNotBegun && (owner == "" || t.OwnershipOf(r).Owner == owner) && t.keepsWithoutRight(r, d) {
				t.evictFromBooking(r, d)
				evicted = true
			}
		}
		t.evictFromSeries(d, owner)
	}
	return evicted
}

// evictFromBooking removes a volume from a booking, or cancels a booking that is useless without it.
func (t *tx) evictFromBooking(old *model.Reservation, d *model.DataVolume) {
	r := clone(old)
	if mount, _ := r.MountOf(d); mount.Mount == api.HomeMount || r.Spec.Run != nil {
		r.Outcome, r.Message = api.StateCancelled, clip("its owner may no longer mount the data volume "+d.Name)
		t.close(r)
		return
	}
	r.Spec.Volumes, _ = withoutMount(r.Spec.Volumes, d)
	t.emit(r.ID, "", event.ClusterLostVolume{Cluster: r.Name, Volume: d.Name})
	t.saveNarrowed(old, r)
	t.giveBack(r, old.Spec.Volumes)
	t.settle(r.ID)
}

// evictFromSeries keeps a volume out of the dates that are added later to a series whose owner may not mount it.
func (t *tx) evictFromSeries(d *model.DataVolume, owner string) {
	if !d.Named() {
		return
	}
	for _, s := range list(scan(t.reader, tabSeries, "id", "")) {
		if s.Project != d.Project || owner != "" && s.Owner != owner || t.MayMount(t.AsOwner(s.Project, s.Owner), d) {
			continue
		}
		var inSpec, inCeiling bool
		s.Spec.Volumes, inSpec = withoutMount(s.Spec.Volumes, d)
		if s.Ceiling != nil {
			s.Ceiling = new(*s.Ceiling)
			s.Ceiling.Volumes, inCeiling = withoutMount(s.Ceiling.Volumes, d)
		}
		if inSpec || inCeiling {
			t.put(tabSeries, &s)
		}
	}
}

// withoutMount removes a volume from some mounts, unless it has the homes: a date never gets other homes silently.
func withoutMount(mounts []api.VolumeMount, d *model.DataVolume) ([]api.VolumeMount, bool) {
	left := slices.DeleteFunc(slices.Clone(mounts), func(m api.VolumeMount) bool { return m.Name == d.Name && m.Mount != api.HomeMount })
	if len(left) == 0 {
		return nil, len(mounts) > 0
	}
	return left, len(left) < len(mounts)
}
