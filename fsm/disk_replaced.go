package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// When a node gets a new disk, the old one may become a deleted volume of its project. It keeps its ID, so its store
// neither copies nor renames it. docs/design/storage.md has the reasons.

// OldDisk says what becomes of a node's disk when the node gets a new one.
type OldDisk int

const (
	// OldDiskDropped is removed. Nobody counts on its content, or the site keeps nothing that is deleted.
	OldDiskDropped OldDisk = iota
	// OldDiskKept becomes a deleted volume, and needs capacity on its store.
	OldDiskKept
	// OldDiskAbandoned becomes a deleted volume whatever its store has left, because that store does not answer.
	OldDiskAbandoned
	// OldDiskUnreachable is removed although it may have files: it is local to a host that serves no volumes.
	OldDiskUnreachable
)

// OldDisk returns what would become of a node's present disk, if its owner does not consent to losing it.
func (v *View) OldDisk(r *model.Reservation, n *model.Node) OldDisk {
	if !v.Uses(ReplacedDisks) {
		return OldDiskDropped
	}
	disk, _ := v.Volume(n.Volume)
	return v.oldDisk(r, n, &disk)
}

// oldDisk takes the location from the disk, because the node may have its new seat already.
func (r reader) oldDisk(res *model.Reservation, n *model.Node, disk *model.Volume) OldDisk {
	if !disk.Made || !res.HasRunOnDisk(n) || r.keepDeleted() == 0 || r.locationGone(disk.Location()) {
		return OldDiskDropped
	}
	if report, ok := r.diskReport(&disk.Disk); ok && report.Missing() {
		return OldDiskDropped
	}
	store, silent := r.Outage(disk.Location())
	servesVolumes := store != nil && slices.Contains(store.Classes, api.ClassStorage)
	switch {
	case silent && servesVolumes:
		return OldDiskAbandoned
	case !res.HasOwnFiles(n):
		return OldDiskDropped
	case servesVolumes:
		return OldDiskKept
	}
	return OldDiskUnreachable
}

// keepsOldDisk reports whether a node's disk becomes a deleted volume when the node gets a new one.
func (t *tx) keepsOldDisk(r *model.Reservation, n *model.Node, disk *model.Volume) bool {
	fate := t.oldDisk(r, n, disk)
	keeps := fate == OldDiskAbandoned || fate == OldDiskKept && !n.DiscardsDisk
	return keeps && t.has(ReplacedDisks)
}

// retireDisk takes its disk from a node that gets a new one, and keeps that disk if it may be missed.
func (t *tx) retireDisk(r *model.Reservation, n *model.Node, disk *model.Volume) {
	keeps := t.keepsOldDisk(r, n, disk)
	t.deleteDisk(disk.ID, api.CauseReplaced)
	if !keeps {
		return
	}
	row := model.DataVolume{
		Name: t.oldDiskName(r, n), Project: r.Project, SystemOf: n.Name,
		Created: t.now, Until: Forever, Last: r.ID, HomesKnown: true,
		// A later generation without credentials makes the store cut the old node off.
		Disk: disk.ServedTo(disk.Generation+1, "", ""), ServedBytes: disk.SizeBytes,
		LastUse: new(model.LastUse).After(r, api.VolumeMount{Mount: dataMount}, t.Perimeter(r.Project, &r.Spec)),
	}
	t.ownAsCluster(&row, r)
	t.deleteData(&row, model.Deletion{Cause: api.CauseReplaced, Why: n.Name + " of " + r.Name + " has got a new disk"})
	if kept, ok := first(t.reader, tabDataVolumes, "id", key(row.ID)); ok && kept.Recoverable() {
		t.emit(r.ID, disk.Location().Server(), event.OldDiskKept{Cluster: r.Name, Node: n.Name, Volume: kept.Name, Until: kept.Expires})
	}
}

// oldDiskName returns CLUSTER.NODE, with a number if a deleted volume of the project has that name already.
func (r reader) oldDiskName(res *model.Reservation, n *model.Node) string {
	taken := map[string]bool{}
	for _, d := range r.DeletedVolumes(res.Project) {
		taken[d.Name] = true
	}
	name := res.Name + "." + n.Name
	for i := 2; taken[name]; i++ {
		name = fmt.Sprintf("%s.%s.%d", res.Name, n.Name, i)
	}
	return name
}

// extendOldDisks gives the replaced disks on a store the time back in which that store did not answer. It is called
// with the store's record from before a change of its status.
func (t *tx) extendOldDisks(store *model.Host) {
	if store.Status == model.HostAlive {
		return
	}
	for _, v := range list(scan(t.reader, tabDataVolumes, "host", key(store.ID))) {
		if v.IsOldDisk() && !v.Overdue {
			silence := t.now.Sub(later(store.StatusSince, v.Deleted.At))
			t.keepOldDisk(v, model.Earliest(v.Expires.Add(silence), t.now.Add(t.keepDeleted())))
		}
	}
}

// awaitsStore reports whether a deleted volume must not expire now, because it is a replaced disk on a silent store.
func (r reader) awaitsStore(v *model.DataVolume) bool {
	_, silent := r.Outage(v.Location())
	return v.IsOldDisk() && silent && r.keepDeleted() > 0
}

// keepOldDisk postpones the expiry of a replaced disk. It never shortens it.
func (t *tx) keepOldDisk(v model.DataVolume, until time.Time) {
	if !until.After(v.Expires) {
		return
	}
	v.Expires = until
	t.dataEvent(t.holdData(v), event.DeletedVolumeKept{Volume: v.Name, Cause: event.UndeleteStoreSilent, Undelete: undeleteOffer(&v)})
	t.noteShort(v.Location().Server())
	t.touchDisk(v.Location())
}

// OldNodeMayWrite reports whether the store of a replaced disk has yet to show that the disk's node is cut off. A store
// ends the sessions of other hosts at once. A node on the store's own host has the disk open until it is removed.
func (v *View) OldNodeMayWrite(d *model.DataVolume) bool {
	if !d.IsOldDisk() || d.Last == "" {
		return false
	}
	if report, ok := v.DiskReport(&d.Disk); !ok || report.Generation < d.Generation || report.State != model.ObjReady {
		return true
	}
	node, onStore := v.Object(d.Location().Server(), model.KindNode, nodeID(d.Last, d.SystemOf))
	return onStore && node.State == model.ObjStopping && node.Generation < d.Generation
}
