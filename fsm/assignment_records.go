package fsm

import (
	"maps"
	"slices"

	"vcn/fsm/model"
)

// Hosts keep copies of rows, so that a restored state can catch up; see recovery.go. Two hosts keep those of a cluster:
// that of its frontend, and the store of the frontend's disk. Both can read all that the frontend has, so the cluster's
// secrets give them no further power. A store also keeps the rows of its data volumes.

// keepsRecordOf reports whether a host keeps the rows of a reservation.
func keepsRecordOf(host string, r *model.Reservation) bool {
	return r.Placed() && (r.Nodes[0].Host == host || r.Nodes[0].Location().On(host))
}

// records adds the rows that this host keeps.
func (w *work) records(placed []*model.Reservation) {
	clusters := slices.DeleteFunc(placed, func(r *model.Reservation) bool { return !keepsRecordOf(w.self, r) })
	volumes := list(scan[model.DataVolume](w.reader, tabDataVolumes, "host", key(w.self)))
	for _, r := range clusters {
		for _, m := range w.mounted(r) {
			if m.data != nil && !m.data.Location().On(w.self) {
				volumes = append(volumes, *m.data)
			}
		}
	}
	w.a.Records = w.recordsOf(clusters, append(volumes, w.oldDisksElsewhere(clusters)...))
	for v := range scan(w.reader, tabVolumes, "movedFrom", key(w.self)) {
		w.recordMove(&v.Disk)
	}
	for v := range scan(w.reader, tabDataVolumes, "movedFrom", key(w.self)) {
		w.recordMove(&v.Disk)
	}
}

// oldDisksElsewhere returns the replaced disks of some clusters that are in other stores. A store that was silent
// when a disk was abandoned has no record of that, and a restored state would take the disk for a leftover.
func (w *work) oldDisksElsewhere(clusters []*model.Reservation) (disks []model.DataVolume) {
	if len(clusters) == 0 {
		return nil
	}
	for d := range scan(w.reader, tabDataVolumes, "deleted", "") {
		if d.IsOldDisk() && slices.ContainsFunc(clusters, d.LastUsedBy) && !d.Location().On(w.self) {
			disks = append(disks, *d)
		}
	}
	return disks
}

func (w *work) recordMove(d *model.Disk) {
	w.a.Records.Moved = append(w.a.Records.Moved, model.MovedDisk{ID: d.ID, To: d.Location().Server(), Moves: d.Moves})
}

func diskByFormerStore(d *model.Disk) string {
	if d.MovedFrom == "" {
		return ""
	}
	return key(d.MovedFrom, d.ID)
}

// Records returns the rows of all live reservations and of all data volumes.
func (v *View) Records() model.Records {
	return v.recordsOf(all(scan[model.Reservation](v.reader, tabReservations, "name", "")), list(scan[model.DataVolume](v.reader, tabDataVolumes, "id", "")))
}

func (v *View) recordsOf(clusters []*model.Reservation, volumes []model.DataVolume) model.Records {
	out := model.Records{DataVolumes: volumes}
	var projects, recipes, series []string
	for _, r := range clusters {
		record := model.ClusterRecord{Reservation: *r, Volumes: v.Volumes(r.ID)}
		record.Address, _ = v.PromisedAddress(r)
		if address := record.PublicAddress(); address != "" {
			m, _ := v.Meta()
			record.PublicBits, record.PublicGateway = m.Pools.publicNetwork(address)
		}
		out.Clusters = append(out.Clusters, record)

		projects, series = append(projects, r.Project), append(series, r.Series)
		for _, appliance := range slices.Sorted(maps.Keys(r.Recipes)) {
			named := r.Recipes[appliance] // it may be retired in favour of its latest edition
			recipes = append(recipes, named, v.LatestImage(named))
		}
		for i := range record.Volumes {
			recipes = append(recipes, record.Volumes[i].Recipe)
		}
	}
	for i := range volumes {
		projects = append(projects, volumes[i].Project)
	}
	slices.Sort(projects)
	projects = slices.Compact(projects)
	out.LastUIDs = v.lastUIDs(projects)
	out.Projects, out.Series, out.Images = rowsNamed(projects, v.Project), rowsNamed(series, v.Series), rowsNamed(recipes, v.Image)
	for i := range out.Images {
		out.Images[i].Output = "" // it is long
	}
	for i := range out.Series {
		out.Series[i].Ceiling = nil // it is long, and changes without a new assignment
	}
	return out
}

// rowsNamed returns the rows with these ids, sorted and each once.
func rowsNamed[T any](ids []string, find func(id string) (T, bool)) (rows []T) {
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if row, ok := find(id); ok {
			rows = append(rows, row)
		}
	}
	return rows
}

// refreshRecords touches the hosts that keep the rows which a command has changed. It leaves out what merely follows
// from reports and from time, because a restored state finds that out again.
func (t *tx) refreshRecords(cmd Command) {
	if !t.has(recoveryMode) {
		return
	}
	decided := !slices.Contains(routine, typeOf(cmd)) && typeOf(cmd) != TypeHostRegister
	for _, w := range t.writes {
		switch row := w.row.(type) {
		case *model.Reservation:
			old, had := w.old.(*model.Reservation)
			newState := had && old.State != row.State
			if row.Placed() && (decided || newState) {
				for host := range row.Nodes[0].Seat().Hosts() {
					t.touch(host)
				}
			}
		case *model.Project:
			if len((RowChange{w.old, w.row}).accessChanges(t.now)) > 0 {
				t.touchKeepersOf(row.Name)
			}
		case *model.DataVolume:
			if decided {
				t.touchDisk(row.Location())
			}
			if old, had := w.old.(*model.DataVolume); row.IsOldDisk() || had && old.IsOldDisk() {
				t.touchAll(row.Last)
			}
		}
	}
}

// touchKeepersOf touches the hosts that keep the row of a project.
func (t *tx) touchKeepersOf(project string) {
	for r := range scan(t.reader, tabReservations, "name", key(project)) {
		if r.Placed() {
			for host := range r.Nodes[0].Seat().Hosts() {
				t.touch(host)
			}
		}
	}
	for v := range scan(t.reader, tabDataVolumes, "name", key(project)) {
		t.touchDisk(v.Location())
	}
}
