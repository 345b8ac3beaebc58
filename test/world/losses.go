package world

import (
	"maps"
	"math"
	"path/filepath"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// A restore may lose a change only if no host that answered had stored an assignment with it. Then people go by what
// has survived. All else that they were told still holds.

// storedAssignment is the assignment in a host's files, with the state that it was made from.
type storedAssignment struct {
	model.Assignment
	view *fsm.View
}

// storedAssignment returns what the host would read after a restart, or nil.
func (h *host) storedAssignment() *storedAssignment {
	if h.files.data[filepath.Join(h.dir, "assignment.json")] == nil {
		return nil
	}
	return h.files.assignment
}

// keeps reports whether the host must have the rows of a data volume or a cluster: it has the volume, the cluster's
// frontend, or the disk of that.
func (s *storedAssignment) keeps(id string) bool {
	runs := slices.ContainsFunc(s.Nodes, func(n model.NodeWork) bool { return n.Frontend && n.Reservation == id })
	return runs || slices.ContainsFunc(s.Volumes, func(v model.VolumeWork) bool {
		systemDisk := !v.Blank && v.Node == api.FrontendName
		return v.ID == id || systemDisk && v.Reservation == id
	})
}

// recovery is a restore that has not ended.
type recovery struct {
	saved, last *fsm.View // the restored state, and the one that people knew
	since       time.Time
	answers     map[*host]*storedAssignment
	term        int // whose leader has got them
}

// survivor returns the newest state of which the snapshot or an answer has a cluster or a data volume.
func (r *recovery) survivor(id string) *fsm.View {
	newest := r.saved
	for _, s := range r.answers {
		if s != nil && s.keeps(id) && s.Index > newest.Index() {
			newest = s.view
		}
	}
	return newest
}

// beginRecovery is called just before a state is restored.
func (w *World) beginRecovery(saved *fsm.View) {
	if w.recovery == nil {
		w.recovery = &recovery{last: w.log.view, since: time.Now()}
		w.noteGuests()
	}
	w.recovery.saved, w.recovery.answers = saved, map[*host]*storedAssignment{}
	w.mail.announcements.restore(saved)
	clear(w.mail.deadlines) // a warning that is lost with its event is not repeated
	w.mail.owed = slices.DeleteFunc(w.mail.owed, func(e model.Event) bool {
		kept := saved.Events(e.Index-1, 1, "")
		return w.excuseIf(len(kept) == 0 || kept[0].Index != e.Index, lostMail)
	})
}

// noteAnswer notes what a host has stored, if its answer comes in time for the merge.
func (w *World) noteAnswer(h *host, era uint64) {
	r := w.recovery
	if r == nil || era != w.gaps.era {
		return
	}
	_, _, merged := w.log.view.RecoveryProgress()
	merging := slices.ContainsFunc(w.log.pending, func(e *entry) bool { return typeOf(e.cmd) == fsm.TypeRecoveryMerge })
	if merged || merging {
		return
	}
	if r.term != w.term {
		r.term = w.term
		clear(r.answers)
	}
	r.answers[h] = h.storedAssignment()
}

// endRecovery takes what is rightly lost out of what people were told.
func (w *World) endRecovery() {
	r := w.recovery
	w.recovery = nil
	w.downtimes = append(w.downtimes, downtime{r.since, time.Now()})
	for _, id := range slices.Sorted(maps.Keys(w.people.told)) {
		w.lowerPromise(id, r.survivor(id))
	}
	for was := range r.last.EachReservation() {
		w.noteLostCluster(was, r.survivor(was.ID))
	}
	// These include the bookings that an earlier restore has lost, and that this one brings back.
	for _, id := range slices.Sorted(maps.Keys(w.custody.keptUntil)) {
		w.noteLostExtension(id, r.survivor(id))
	}
	for _, id := range slices.Sorted(maps.Keys(w.custody.data)) {
		w.noteLostVolume(id, r.last, r.survivor(id))
	}
	for _, id := range w.people.disks {
		if w.people.kept[id] && w.excuseIf(diskOf(r.survivor(id), id).ID == "" || w.movedToAbsentStore(r, id), lostVolume) {
			delete(w.people.kept, id)
		}
	}
	for id := range w.disks.used {
		w.gaps.unmade[id] = !diskOf(r.saved, id).Made
	}
	w.guests = slices.DeleteFunc(w.guests, func(g guest) bool {
		return w.excuseIf(!g.restsIn(r.survivor(g.Reservation)), lostChange)
	})
	w.noteDoubtedAccess(r)
	w.runs.noteRestore(r.saved)
	w.villagers.noteRestore()
	w.excuseIf(len(w.books) > 0, lostUsage)
	clear(w.books)
	clear(w.budgets.ran)
}

// noteDoubtedAccess fills gaps.doubted at the end of a recovery.
func (w *World) noteDoubtedAccess(r *recovery) {
	for o := range w.log.view.Openings() {
		if !o.IsFileAccess() || !slices.ContainsFunc(o.Spec.Users, func(u api.User) bool { return u.Admin }) {
			continue
		}
		for _, m := range o.Spec.Volumes {
			d, _ := w.log.view.DataVolumeByName(o.Project, m.Name)
			store := w.host(d.Location().Server())
			isShared := store == w.store // any leader may have failed to store its last assignment there
			if store != nil && (r.answers[store] == nil || isShared) {
				w.gaps.doubted = append(w.gaps.doubted, o.ID)
			}
		}
	}
}

// movedToAbsentStore reports whether the state lacks a volume that has moved to a store which did not answer. The
// other hosts cannot tell that from a deletion. The store must still keep the data for an operator.
func (w *World) movedToAbsentStore(r *recovery, id string) bool {
	last, known := diskOf(r.last, id), diskOf(r.survivor(id), id)
	if last.Moves <= known.Moves || diskOf(w.log.view, id).ID != "" {
		return false
	}
	_, answered := r.answers[w.host(last.Location().Server())]
	return !answered
}

// lowerPromise has an owner go by what has survived of a reservation.
func (w *World) lowerPromise(id string, survivor *fsm.View) {
	t := w.people.told[id]
	r, known := survivor.Reservation(id)
	switch {
	case t.given:
	case w.excuseIf(!known, lostCluster):
		t.given = true
	case w.excuseIf(r.Modified < t.index, lostChange):
		now, _ := w.log.view.Reservation(id)
		t.end, t.index = r.End, r.Modified
		t.given = now.State == api.StateCancelled // its earlier time or volume has gone to another cluster
	}
}

// noteLostCluster compares what a cluster was with what has survived of it.
func (w *World) noteLostCluster(was *model.Reservation, survivor *fsm.View) {
	r, known := survivor.Reservation(was.ID)
	sameNetwork := known && r.VLAN == was.VLAN && r.ParkedAt.Equal(was.ParkedAt)
	givesItBack := !r.Live() || r.State == api.StateEnding || was.State == api.StateEnding
	if was.VLAN != 0 && (!sameNetwork || givesItBack) {
		w.gaps.orphans[was.ID] = true
	}
}

// noteLostExtension compares until when an owner was promised the homes with what has survived of the cluster.
func (w *World) noteLostExtension(id string, survivor *fsm.View) {
	r, known := survivor.Reservation(id)
	if known && w.excuseIf(homesKeptUntil(&r).Before(w.custody.keptUntil[r.ID]), lostChange) {
		w.custody.shortenHomes(r.ID, graceLasts)
		if !r.Placed() && w.toldOfRestore(&r) { // it has no homes yet
			w.custody.keptUntil[r.ID] = homesKeptUntil(&r)
		}
	}
}

// noteLostVolume compares what a datum was with what has survived of it.
func (w *World) noteLostVolume(id string, last, survivor *fsm.View) {
	d := w.custody.data[id]
	was, _ := last.DataVolume(id)
	left, _ := survivor.DataVolume(id)
	if r, _ := survivor.Reservation(d.cluster); r.State == api.StateWaitlisted && !left.Named() && !w.disks.used[id] {
		delete(w.custody.data, id) // nobody has written to these homes, and the cluster gets new ones under their id
		return
	}
	if left.Reservation != was.Reservation {
		w.gaps.plugged[[2]string{was.Reservation, id}] = true
	}
	takenBack := left.Deleted != nil && was.Named()
	prolonged := left.Named() && !left.Expires.IsZero() && left.Expires.Before(d.expires)
	if w.excuseIf(takenBack || prolonged, lostVolume) {
		d.expires = time.Now().Add(graceLasts)
	}
	scheduled := d.backedUp && slices.ContainsFunc(w.keepers(), func(h *host) bool { return h.holds(id) })
	if scheduled && w.excuseIf(left.Backups.Every == 0, lostVolume) {
		d.backedUp = false
	}
}

// toldOfRestore reports whether the owner of a booking was asked to check it since the last restore.
func (w *World) toldOfRestore(r *model.Reservation) bool {
	v := w.log.view
	return slices.ContainsFunc(v.Events(v.RestoredIndex(), math.MaxInt, ""), func(e model.Event) bool {
		about, _ := v.Reservation(e.Reservation)
		return e.Kind == "reservation.recovered" && about.Course() == r.Course()
	})
}
