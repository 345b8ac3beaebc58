package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// LatestBackup is what the repository has of a data volume. Backup is empty if it has nothing.
type LatestBackup struct {
	Volume string
	Backup string    `json:",omitempty"`
	Saved  time.Time `json:",omitzero"`
}

// dataOn returns the data volumes and the homes of clusters that would be lost with a host.
func (r reader) dataOn(host string) (out []model.DataVolume) {
	for d := range scan(r, tabDataVolumes, "host", key(host)) {
		own, err := r.reservation(d.Of)
		if d.Present() && (err != nil || own.KeepsDisks()) {
			out = append(out, *d)
		}
	}
	return out
}

// markLosses marks and tells what is lost with a host, which stopped answering at a time. No reservation ends.
func (c HostForget) markLosses(t *tx, h *model.Host, since time.Time) {
	for _, d := range t.dataOn(h.ID) {
		if t.GoesWithHost(&d) {
			t.deleteData(&d, model.Deletion{Cause: api.CauseLost, Why: "host " + h.Name + " is gone for good"})
			continue
		}
		loss := model.Loss{Host: h.ID, Since: since, Backup: d.SavedAs, Saved: d.Saved}
		if i := slices.IndexFunc(c.Backups, func(b LatestBackup) bool { return b.Volume == d.ID }); i >= 0 {
			loss.Backup, loss.Saved = clip(c.Backups[i].Backup), c.Backups[i].Saved.UTC()
		}
		if loss.Backup != "" && d.SavedAs == "" { // a restored state may have missed it
			d.SavedAs, d.Saved = loss.Backup, loss.Saved
		}
		if loss.Restore = c.Restore && loss.Backup != ""; d.Loss != nil { // it was still waiting for its content
			loss.Since, loss.Restore = d.Loss.Since, loss.Restore || d.Loss.Restore
		}
		d.Loss = &loss
		t.tellHolders(t.putData(d), t.lossEvent(&d))
	}
	for _, r := range t.clustersOn(h.ID) {
		t.tellNodeDisksLost(r, h)
		homesLost := slices.ContainsFunc(t.lostData(r), func(m mounted) bool { return m.Mount == api.HomeMount && m.data.Location().On(h.ID) })
		if homesLost || r.Nodes[0].Location().On(h.ID) {
			t.beginRebuild(clone(r), "its cluster has lost disks with host "+h.Name)
		}
	}
}

// clustersOn returns the reservations that keep disks, and have a part on a host or name a data volume there.
func (t *tx) clustersOn(host string) (out []*model.Reservation) {
	var ids []string
	for _, owner := range t.ownersOn(host) {
		ids = append(ids, t.concerned(owner)...)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if r, err := t.reservation(id); err == nil && r.KeepsDisks() {
			out = append(out, r)
		}
	}
	return out
}

func (t *tx) tellNodeDisksLost(r *model.Reservation, h *model.Host) {
	for _, n := range r.DisksOn(h.ID) {
		if n.Role != api.RoleFrontend {
			t.emit(r.ID, h.ID, event.ClusterDiskLost{Disk: event.Disk{Cluster: r.Name, Node: n.Name}, Host: h.Name, Replaced: true})
			continue
		}
		t.emit(r.ID, h.ID, event.HostTookFrontendDisk{Cluster: r.Name, Host: h.Name, Homes: !r.HomesApart(),
			Running: r.Running(), Booked: r.State == api.StateBooked})
	}
}

// LostWith returns the data volumes and homes that would be lost with a host or, once it is forgotten, that still are.
func (v *View) LostWith(host string) []model.DataVolume {
	if !v.forgotten(host) {
		return v.dataOn(host)
	}
	return slices.DeleteFunc(v.LostVolumes(), func(d model.DataVolume) bool {
		return !d.Location().On(host) && (d.Loss == nil || d.Loss.Host != host)
	})
}

// GoesWithHost reports whether a volume is deleted when its host is forgotten: it is a snapshot of a schedule, and
// nobody has a use for it.
func (r reader) GoesWithHost(d *model.DataVolume) bool {
	return d.Origin != "" && d.SavedAs == "" && len(r.usersOf(d)) == 0
}
