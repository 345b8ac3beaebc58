package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// This file alone lets data go; a test checks that. docs/design/storage.md has the reasons.
//
//	in use ── deleteData ──▶ deleted ── its time is over, and no copy reads it ──▶ dropped ── its host reports ──▶ no row
//	   ▲                        │
//	   └──── VolumeUndelete ────┘
//
// A deleted volume has no name and no share of a quota. Its host keeps it, and serves it to nobody. Its capacity stays
// booked: see disk_undelete_period.go.

const (
	// LastCopyWait is how long a deleted volume waits at least for the last copies of its schedules.
	LastCopyWait = 7 * 24 * time.Hour
	// orphansKeptMin is how long the snapshots of a schedule outlive their original at least.
	orphansKeptMin = 30 * 24 * time.Hour
)

var expiry = model.Deletion{Cause: api.CauseExpired, Why: "it has expired"}

func dataVolumeByDeletion(v *model.DataVolume) string {
	if !v.Recoverable() {
		return ""
	}
	return key(v.Deleted.At, v.ID)
}

func dataVolumeByProjectAndDeletion(v *model.DataVolume) string {
	if !v.Recoverable() {
		return ""
	}
	return key(v.Project, v.Deleted.At, v.ID)
}

func dataVolumeIfGoing(v *model.DataVolume) string {
	if !v.Recoverable() || !v.Overdue {
		return ""
	}
	return key(v.ID)
}

// DeletedVolumes returns the volumes of a project that can be taken back, the oldest deletion first; with "" those of all.
func (r reader) DeletedVolumes(project string) []model.DataVolume {
	if project == "" {
		return list(scan(r, tabDataVolumes, "deleted", ""))
	}
	return list(scan(r, tabDataVolumes, "deletedOf", key(project)))
}

// HasDeleted reports whether there is any such volume.
func (v *View) HasDeleted() bool {
	for range scan[model.DataVolume](v.reader, tabDataVolumes, "deleted", "") {
		return true
	}
	return false
}

func (r reader) keepDeleted() time.Duration {
	m, _ := r.meta()
	return m.Policy.KeepDeleted
}

// deleteData deletes a data volume, or the homes of a cluster. It keeps them for as long as the policy says, or a copy needs.
func (t *tx) deleteData(v *model.DataVolume, d model.Deletion) {
	if !t.has(deferredDeletion) {
		t.dropData(v, d)
		return
	}
	t.notePurge(v, d)
	if v.Deleted != nil {
		t.purgeDeleted(v, d)
		return
	}
	row, keep := *v, t.keepDeleted()
	d.At, d.Index, d.Of, d.Why = t.now, t.index, v.Of, clip(d.Why)
	if d.Purge = d.Purge || d.Cause == api.CauseEmpty || !v.Made || v.GivesWay() || t.locationGone(v.Location()); d.Purge {
		keep = 0
	} else {
		d.Owes = lastCopies(v, d.Cause)
	}
	if t.has(expiryOutlastsDeletion) && v.Expires.After(t.now) {
		d.Expires = v.Expires
	}
	row.Name, row.Of, row.Deleted = t.DataName(v), "", &d
	row.Expires, row.Warned, row.Overdue = t.now.Add(keep), len(expiryWarnings), keep == 0
	t.expireSnapshotsOf(v)
	stays := v.Made && (keep > 0 || t.Copying(&row) || t.copyBroke(&row))
	if !stays && v.Of == "" {
		t.dropData(v, d) // it holds its room until it is gone
		return
	}
	row.UndeletePeriod = t.undeletePeriod()
	t.holdDeleted(row)
	t.touchDisk(v.Location())
	switch {
	case !stays:
		t.dropData(&row, d)
	case keep > 0:
		t.dataEvent(&row, event.VolumeDeleted{Volume: row.Name, Reason: api.Stored(d.Why), Undelete: undeleteOffer(&row)})
	default:
		t.dataEvent(&row, event.VolumeDeletedAfterCopy{Volume: row.Name, Reason: api.Stored(d.Why)})
	}
}

// undeleteOffer returns until when a deleted volume can be undeleted, for an event.
func undeleteOffer(v *model.DataVolume) event.UndeletePeriod {
	return event.UndeletePeriod{Until: v.Expires, Unbooked: !v.BooksCapacity()}
}

// lastCopies returns the kinds of copies that the schedules make of a volume that is deleted. An owner who deletes a
// volume wants its quota back, and so gets no snapshot.
func lastCopies(v *model.DataVolume, cause api.DeletionCause) (kinds []string) {
	if !v.Unused && v.Backups.Every > 0 && !v.Backups.Site {
		kinds = append(kinds, model.TransferBackup)
	}
	if !v.Unused && v.Snapshots.Every > 0 && !v.Snapshots.Site && cause != api.CauseAsked {
		kinds = append(kinds, model.TransferSnapshot)
	}
	return kinds
}

// purgeDeleted ends the time in which a deleted volume can be taken back.
func (t *tx) purgeDeleted(v *model.DataVolume, by model.Deletion) {
	row, d := *v, *v.Deleted
	for _, kind := range d.Owes {
		t.tellOwners(v, event.ScheduledCopyMissed{Disk: t.eventDisk(v), Operation: event.DiskOperation(kind), Last: true, Cause: api.Stored(by.Why)})
	}
	d.Cause, d.Why, d.Purge, d.Owes = by.Cause, clip(by.Why), true, nil
	row.Deleted, row.Expires, row.Overdue = &d, t.now, true
	t.holdDeleted(row)
}

// Copying reports whether a deleted volume has to stay for a snapshot or a backup.
func (r reader) Copying(v *model.DataVolume) bool { return len(v.Deleted.Owes) > 0 || r.BeingRead(v) }

// BeingRead reports whether a snapshot or a backup of a volume is under way.
func (r reader) BeingRead(v *model.DataVolume) bool {
	_, copied := r.copyOf(v)
	return copied || r.hasCopy(v, (*model.Transfer).Active)
}

// copyBroke reports whether a copy has just failed on which the owner of a deleted volume may have counted.
func (r reader) copyBroke(v *model.DataVolume) bool {
	return !v.Deleted.Purge && r.hasCopy(v, func(x *model.Transfer) bool { return x.Broke && !x.Automatic })
}

func (r reader) hasCopy(v *model.DataVolume, is func(*model.Transfer) bool) bool {
	for x := range scan[model.Transfer](r, tabTransfers, "id", "") {
		if x.Volume == v.ID && x.Kind != model.TransferMove && is(x) {
			return true
		}
	}
	return false
}

// copyMade notes a whole snapshot or backup. One that began after its volume was deleted is the last one.
func (t *tx) copyMade(x *model.Transfer) {
	if v, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(x.Volume)); ok && v.Recoverable() && x.Try.Index >= v.Deleted.Index {
		d := *v.Deleted
		d.Owes = append([]string(nil), slices.DeleteFunc(slices.Clone(d.Owes), func(kind string) bool { return kind == x.Kind })...)
		v.Deleted = &d
		t.expireSnapshotsOf(t.putData(v))
	}
}

// expireSnapshotsOf gives an expiry to the snapshots that an owner's schedule has made of a volume that is deleted.
func (t *tx) expireSnapshotsOf(v *model.DataVolume) {
	if v.Snapshots.Every == 0 {
		return
	}
	earliest := t.now.Add(max(v.Snapshots.Retention(), orphansKeptMin))
	for _, s := range list(scan[model.DataVolume](t.reader, tabDataVolumes, "origin", key(v.ID))) {
		if s.Expires.IsZero() && !s.GivesWay() {
			s.Expires, s.Warned = later(earliest, s.KeptUntil), 0
			s.Until = t.keepUntil(&s)
			t.dataEvent(t.holdData(s), event.SnapshotOrphaned{Volume: s.Name, Expires: s.Expires})
		}
	}
}

// reconcileDeleted drops the deleted volumes whose time is over, once no copy needs them. It runs after every command.
func (t *tx) reconcileDeleted() {
	for _, v := range all(scan[model.DataVolume](t.reader, tabDataVolumes, "going", "")) {
		switch {
		case t.Copying(v):
		case t.copyBroke(v):
			row := *v
			row.Expires, row.Overdue = t.now.Add(api.KeepDeletedDefault), false
			t.dataEvent(t.holdDeleted(row), event.DeletedVolumeKept{Volume: row.Name, Cause: event.UndeleteCopyFailed, Undelete: undeleteOffer(&row)})
		default:
			t.dropData(v, *v.Deleted)
		}
	}
}

// loseDeleted drops the deleted volumes of a host that is forgotten.
func (t *tx) loseDeleted(h *model.Host) {
	for _, v := range t.DeletedVolumes("") {
		if v.Location().On(h.ID) {
			t.purgeDeleted(&v, model.Deletion{Cause: api.CauseLost, Why: "host " + h.Name + " is gone for good"})
			v, _ = get[model.DataVolume](t.reader, tabDataVolumes, key(v.ID))
			t.dropData(&v, *v.Deleted)
		}
	}
}

// dropData has a data volume removed by its host.
func (t *tx) dropData(v *model.DataVolume, d model.Deletion) {
	t.noteGone(v)
	row := *v
	row.GoneIndex = t.index
	if t.has(deletionCauses) {
		row.GoneCause = d.Cause
	}
	t.putData(row)
	t.touchDisk(v.Location())
	if v.Deleted != nil && v.Deleted.Index != t.index {
		t.dataEvent(&row, event.VolumePurged{Volume: row.Name, Reason: api.Stored(d.Why)})
	} else {
		t.dataEvent(&row, event.VolumeDeleted{Volume: row.Name, Reason: api.Stored(d.Why), Purged: d.Purge && d.Cause == api.CauseAsked})
	}
	for host := range v.Location().Hosts() {
		if t.forgotten(host) { // which reports no more
			t.dataGone(host)
		}
	}
	if v.From != "" {
		t.copied(v)
	}
}

// dataGone forgets the data volumes that were to be deleted and that their host does not have any more.
func (t *tx) dataGone(host string) {
	for _, v := range all(scan[model.DataVolume](t.reader, tabDataVolumes, "host", key(host))) {
		if v.GoneIndex != 0 && !t.holdsDisk(v.Location(), v.ID, v.GoneIndex) {
			t.forgetData(v)
			t.dataEvent(v, event.VolumeRemoved{Volume: v.Name, Host: t.hostName(host)})
		}
	}
}

// forgetData removes the row of a volume that is in no assignment.
func (t *tx) forgetData(v *model.DataVolume) {
	t.unbookAll(v.ID)
	t.rememberOwner(v)
	t.del(tabDataVolumes, v)
}

// forgetNodeDisks removes the rows of all disks of nodes, for a merge to write them anew. Hosts keep those that it leaves out.
func (t *tx) forgetNodeDisks() {
	for _, v := range all(scan[model.Volume](t.reader, tabVolumes, "id", "")) {
		t.del(tabVolumes, v)
		t.forgetInventory(v.ID)
	}
}

// deleteDisk has the own disk of a node removed, if it has one. Only a disk with homes on it gets an event.
func (t *tx) deleteDisk(id string, cause api.DeletionCause) {
	v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(id))
	if !ok {
		return
	}
	t.del(tabVolumes, v)
	t.forgetInventory(id)
	r, err := t.reservation(v.Reservation)
	if err != nil || !t.has(deletionCauses) {
		return
	}
	if v.Made && v.Node == api.FrontendName && !r.HomesApart() {
		t.emit(r.ID, v.Location().Server(), event.HomesDeletedWithFrontend{Cluster: r.Name, Cause: cause})
	}
}

// deleteSurplusBackups lets the leader forget backups of a volume that exists, if its schedule still keeps the number
// that the leader saw. keep is 0 if the volume has no schedule any more.
func (t *tx) deleteSurplusBackups(v *model.DataVolume, ids []string, keep int) error {
	if v.Backups.Keep != keep || t.keepsBack() {
		return fmt.Errorf("backups of data volume %q: %w", v.ID, ErrChanged)
	}
	for _, id := range ids {
		t.transferEvent(&model.Transfer{Volume: v.ID}, event.BackupPruned{Disk: t.eventDisk(v), Backup: clip(id), Keep: keep})
	}
	return nil
}

// discard lets a host remove a volume that it has kept since the state was restored.
func (t *tx) discard(o *objectRow, cause api.DeletionCause) {
	row := *o
	row.Discard = cause
	t.put(tabObjects, &row)
	t.touch(o.Host)
}

// checkDeleted checks that nobody uses a deleted volume, and that none stays without a reason.
func (v *View) checkDeleted() error {
	for _, d := range v.DeletedVolumes("") {
		if d.Reservation != "" || d.Of != "" || !d.Made || d.Expires.IsZero() || d.Overdue && !v.Copying(&d) || v.locationGone(d.Location()) {
			return fmt.Errorf("data volume %s is deleted (%+v), and is %+v", d.ID, *d.Deleted, d)
		}
	}
	return nil
}
