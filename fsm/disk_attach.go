package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// attachDataVolumes gives a running cluster its data volumes, as far as no other cluster has them.
func (t *tx) attachDataVolumes(r *model.Reservation) {
	for _, m := range t.mounted(r) {
		v := m.data
		if v == nil || v.Reservation != "" && v.Reservation != r.ID || v.Reservation == r.ID && v.Node == r.Nodes[0].Generation {
			continue
		}
		if _, copied := t.copyOf(v); copied || v.Reservation == "" && t.restoring(v) {
			continue
		}
		disk, ok := first[model.Volume](t.reader, tabVolumes, "id", key(r.Nodes[0].Volume))
		if !ok {
			continue
		}
		row := *v
		row.Disk = v.HandedTo(disk.Generation, disk.User, disk.Secret)
		row.Reservation, row.Node = r.ID, r.Nodes[0].Generation
		if !r.IsFileAccess() || v.Last == "" { // the owner of its last cluster is still the one to be told of it
			row.Last = r.ID
		}
		if t.has(snapshotOrigins) && !m.ReadOnly && v.IsSnapshot() {
			row.Original, row.Origin = api.Original{}, ""
			t.dataEvent(&row, event.SnapshotMadeWritable{Volume: v.Name, Cluster: r.Name})
		}
		t.putData(row)
		t.touchAll(r.ID)
		if v.Reservation == "" {
			t.dataEvent(&row, event.VolumeAttached{Volume: v.Name, Cluster: r.Name, Mount: m.Mount})
		}
	}
}

// markVolumesFormatted notes that a frontend which is ready has given its data volumes a file system.
func (t *tx) markVolumesFormatted(r *model.Reservation) {
	for _, m := range t.mounted(r) {
		if v := m.data; v != nil && v.Unused && v.Reservation == r.ID && r.Nodes[0].State == model.NodeReady && r.StageOf(m.VolumeMount) == "" {
			row := *v
			row.Unused = false
			t.putData(row)
		}
	}
}

// detach takes its data volumes from a cluster whose nodes are gone. The next cluster that waits for
// one gets it.
func (t *tx) detach(r *model.Reservation) {
	for _, v := range all(scan[model.DataVolume](t.reader, tabDataVolumes, "reservation", key(r.ID))) {
		t.detachOne(r, v)
	}
}

func (t *tx) detachOne(r *model.Reservation, v *model.DataVolume) {
	t.dataEvent(v, event.VolumeDetached{Volume: v.Name, Cluster: r.Name})
	t.touchAll(r.ID)
	row := *v
	row.Reservation, row.Node, row.User, row.Secret = "", 0, "", ""
	row.Unused = v.Unused && v.Of != "" // a frontend that never got ready may have written to it all the same
	if r.HasHomesOn(v) {
		t.recordHomes(&row, r)
	}
	t.attachNext(t.putData(row), r.ID)
}

// attachNext gives a data volume that has come free to the cluster that waits for it.
func (t *tx) attachNext(v *model.DataVolume, but string) {
	for _, o := range t.usersOf(v) {
		if o.ID != but && o.Running() {
			t.attachDataVolumes(o)
			break
		}
	}
}

// dataVolumeByCopySource is the key by which a data volume finds the copies that its store is making of it.
func dataVolumeByCopySource(v *model.DataVolume) string {
	if v.From == "" || v.GoneIndex != 0 {
		return ""
	}
	return key(v.Location().Server(), v.From, v.ID)
}

// copyOf returns the data volume that one is being copied to.
func (r reader) copyOf(v *model.DataVolume) (*model.DataVolume, bool) {
	for c := range scan(r, tabDataVolumes, "copiedFrom", key(v.Location().Server(), v.ID)) {
		return c, true
	}
	return nil, false
}

// copied is called when a data volume is no copy in the making any more: it is whole, or is deleted.
func (t *tx) copied(v *model.DataVolume) {
	from, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(v.From))
	if !ok || !from.Present() {
		return
	}
	if _, more := t.copyOf(from); more {
		return
	}
	if from.Overdue && len(t.usersOf(from)) == 0 {
		t.deleteData(from, expiry)
		return
	}
	t.attachNext(from, "")
}

// dataWait says what a frontend waits for before it can have its data volumes. It is empty when all
// are served under their generation.
func (r reader) dataWait(res *model.Reservation) string {
	for _, m := range r.mounted(res) {
		if why := r.diskWait(res, m); why != "" && res.Plugged(m.VolumeMount) {
			return why
		}
	}
	return ""
}

func (r reader) diskWait(res *model.Reservation, m mounted) string {
	v := m.data
	switch {
	case v == nil:
		return "data volume " + m.Name + " does not exist"
	case v.Loss != nil:
		return m.title() + " is lost"
	case v.Filling:
		return "data volume " + m.Name + " has no content yet"
	case v.Reservation != res.ID && v.Reservation != "":
		what := v.Reservation
		if o, err := r.reservation(what); err == nil {
			what = o.Name
		}
		return "data volume " + m.Name + " is still used by " + what
	case v.Reservation != res.ID:
		if _, copied := r.copyOf(v); copied {
			return "data volume " + m.Name + " is being copied"
		} else if r.restoring(v) {
			return "data volume " + m.Name + " is being restored"
		}
		return m.title() + " is not attached yet"
	}
	if why := r.unserved(&v.Disk, v.Generation); why != "" {
		return m.title() + why
	}
	return ""
}

// dataDead names the data volumes of a reservation whose hosts are not alive.
func (t *tx) dataDead(r *model.Reservation) (bad []string) {
	for _, m := range r.Mounts() {
		v, ok := t.dataVolume(r.Project, m.Name)
		if !ok || v.Loss != nil { // see lossTexts
			continue
		}
		if t.has(lossReports) && t.locationGone(v.Location()) {
			bad = append(bad, "data volume "+v.Name+" is lost: "+t.dataLost(v))
		} else if h, out := t.Outage(v.Location()); out && t.misses(r, h) {
			bad = append(bad, "data volume "+v.Name+": "+t.statusText(h))
		}
	}
	return bad
}

// stopsCleanly reports whether the nodes of a reservation that is ending are powered off, workers
// first, before they are removed. What is on disks that stay has to be written.
func stopsCleanly(r *model.Reservation) bool {
	return r.Outcome == api.StateParked || r.HomesStay || len(r.Mounts()) > 0
}
