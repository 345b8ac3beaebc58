package fsm

import (
	"path"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// A data volume follows the cluster that has it: model.LastUse has that cluster's reach and members, and stays when
// the cluster is gone. Copies inherit it. Access to files and the openings of courses are bounded by it.

// dataMount is where somebody finds a volume that no cluster of theirs has mounted.
const dataMount = "/data"

// reconcileLastUse runs after each command, so none can forget it.
func (t *tx) reconcileLastUse() {
	if !t.has(fileAccess) {
		return
	}
	var clusters []string
	for _, w := range t.writes {
		switch row := w.row.(type) {
		case *model.DataVolume:
			clusters = append(clusters, row.Reservation)
		case *model.Reservation:
			if old, had := w.old.(*model.Reservation); had && row.Placed() && !sameAccess(&old.Spec, &row.Spec) {
				clusters = append(clusters, row.ID)
			}
		case *model.Project:
			for r := range scan(t.reader, tabReservations, "name", key(row.Name)) {
				clusters = append(clusters, r.ID)
			}
		}
	}
	slices.Sort(clusters)
	for _, id := range slices.Compact(clusters) {
		if r, ok := first(t.reader, tabReservations, "id", key(id)); ok {
			t.recordUse(r)
		}
	}
}

// sameAccess reports whether two specifications leave the same record on their volumes.
func sameAccess(a, b *api.Spec) bool {
	sameReach := slices.Equal(a.Reach, b.Reach) && slices.Equal(a.ReachFrom, b.ReachFrom)
	return sameReach && slices.EqualFunc(a.Users, b.Users, func(x, y api.User) bool { return x.Name == y.Name && x.Member == y.Member && x.Admin == y.Admin })
}

// recordUse brings the volumes that a reservation has now up to its reach and its members.
func (t *tx) recordUse(r *model.Reservation) {
	for _, m := range t.mounted(r) {
		if m.data != nil && m.data.Reservation == r.ID {
			t.setLastUse(*m.data, LastUseOf(m.data).After(r, m.VolumeMount, t.Perimeter(r.Project, &r.Spec)))
		}
	}
}

func (t *tx) setLastUse(v model.DataVolume, use *model.LastUse) {
	if !use.Equal(v.LastUse) {
		v.LastUse = use
		t.putData(v)
		t.touchDisk(v.Location()) // its store keeps the row for a restore
	}
}

// LastUseOf returns what is known of the clusters that have had a volume. A blank volume has nothing to protect.
func LastUseOf(v *model.DataVolume) *model.LastUse {
	if v.LastUse == nil && v.Unused {
		return &model.LastUse{}
	}
	return v.LastUse
}

// inheritUse gives a new volume the record and the SystemOf of the one that it copies, or whose backup it restores.
func (t *tx) inheritUse(v *model.DataVolume, original string) {
	if original == "" {
		return
	}
	for from := range scan(t.reader, tabDataVolumes, "id", "") {
		if from.Project == v.Project && (from.ID == original || slices.Contains(from.Former, original)) {
			v.LastUse, v.SystemOf = from.LastUse, from.SystemOf
			return
		}
	}
}

// recordPastUse gives the volumes of older log formats what the state still knows of their clusters.
func (t *tx) recordPastUse() {
	for _, v := range list(scan(t.reader, tabDataVolumes, "id", "")) {
		if v.LastUse == nil && !v.Unused && v.GoneIndex == 0 {
			t.setLastUse(v, t.pastUse(&v))
		}
	}
	for _, v := range list(scan(t.reader, tabDataVolumes, "id", "")) {
		original, ok := get(t.reader, tabDataVolumes, key(v.SnapshotOf()))
		if ok && v.LastUse == nil {
			t.setLastUse(v, original.LastUse.Closed()) // the snapshot may be of an earlier cluster
		}
	}
}

// pastUse works out the record of a volume from the reservations that the state still has. It is closed unless the
// last cluster is certainly among them.
func (r reader) pastUse(d *model.DataVolume) (use *model.LastUse) {
	clusters := r.pastClusters(d)
	if len(clusters) == 0 {
		return LastUseOf(d)
	}
	for _, c := range clusters {
		mount, _ := c.MountOf(d)
		use = use.After(c, mount, r.Perimeter(c.Project, &c.Spec))
	}
	latest := clusters[len(clusters)-1]
	last, known := first(r, tabReservations, "id", key(d.Last))
	// A cluster after it would have ended later, and so would still be known.
	onlyOpenedSince := known && last.OnDemand() && !latest.KeepsLinks()
	if !d.LastUsedBy(latest) && !onlyOpenedSince {
		return use.Closed()
	}
	return use
}

// pastClusters returns the clusters that have run with a volume and are not forgotten, the latest last.
func (r reader) pastClusters(d *model.DataVolume) (out []*model.Reservation) {
	for c := range scan(r, tabReservations, "id", "") {
		_, names := c.MountOf(d)
		isNamesake := !c.Live() && !d.Created.Before(c.Closed)
		hasRun := d.LastUsedBy(c) || !lastStart(c).IsZero()
		if names && hasRun && !isNamesake && !c.OnDemand() {
			out = append(out, c)
		}
	}
	slices.SortStableFunc(out, func(a, b *model.Reservation) int { return startWith(a, d).Compare(startWith(b, d)) })
	return out
}

// startWith orders the clusters of a volume. The one that has had it last may still be starting.
func startWith(c *model.Reservation, d *model.DataVolume) time.Time {
	if d.LastUsedBy(c) {
		return Forever
	}
	return lastStart(c)
}

// lastStart returns when a reservation last became usable; zero if never.
func lastStart(c *model.Reservation) time.Time {
	if n := len(c.Periods); n > 0 {
		return later(c.Periods[n-1].Start, c.ReadyAt)
	}
	return c.ReadyAt
}

// FilesOf says where a member has files on a volume, as which account, and whether access to them has sudo. It reports
// false if the member may not open the volume. Account is empty if the person has no such name yet.
func (v *View) FilesOf(d *model.DataVolume, person string) (model.VolumeMember, bool) {
	m, ok := v.filesOf(d, person, v.rules())
	if !ok {
		return m, false
	}
	// On a volume of the project, members may have taken turns with an account that is not their own.
	if home, has := v.AccountOn(*d, person); has || m.Account == "" || d.Person != "" {
		m.Account = home.Account
	}
	return m, true
}

// HasFiles reports whether a member may open a volume. It is cheaper than FilesOf, which also finds the account.
func (v *View) HasFiles(d *model.DataVolume, person string) bool {
	_, ok := v.filesOf(d, person, v.rules())
	return ok
}

// filesOf is FilesOf with only the account that the record has. Whoever has a home directory on the volume may open it.
// Its owners, and those who had an account in its clusters, may open it as long as they may mount it.
func (r reader) filesOf(d *model.DataVolume, person string, rules ruleSet) (model.VolumeMember, bool) {
	if _, isMember := r.AccountHolder(d.Project, person); !isMember {
		return model.VolumeMember{}, false
	}
	if !rules.has(Owners) {
		return filesInFormat9(d, person)
	}
	m, recorded := LastUseOf(d).Member(person)
	who := r.AsOwner(d.Project, person)
	controls, mayMount := who.Controls(r.VolumeOwnership(d)), r.MayMount(who, d)
	m.Person, m.Admin = person, mayMount && (controls || m.Admin)
	switch {
	case d.Person == person, m.Mount == api.HomeMount, hasHomeOn(d, person):
		m.Mount = api.HomeMount
	case mayMount && recorded:
	case mayMount && controls:
		m.Mount = dataMount
	default:
		return model.VolumeMember{}, false
	}
	return m, true
}

func hasHomeOn(d *model.DataVolume, person string) bool {
	return slices.ContainsFunc(d.Homes, func(h api.Home) bool { return h.Member == person })
}

// filesInFormat9 is filesOf before the rule Owners.
func filesInFormat9(d *model.DataVolume, person string) (model.VolumeMember, bool) {
	m, recorded := LastUseOf(d).Member(person)
	m.Person, m.Admin = person, d.Person == person || m.Admin && d.Person == ""
	switch {
	case d.Person == person, hasHomeOn(d, person):
		m.Mount = api.HomeMount
	case recorded:
	case d.Person == "" && d.Owner == person:
		m.Mount = dataMount
	default:
		return model.VolumeMember{}, false
	}
	return m, true
}

// DirectoryOf returns where an account of a reservation finds its files on a volume that the reservation mounts.
func (v *View) DirectoryOf(r *model.Reservation, d *model.DataVolume, u api.User) string {
	mount, _ := r.MountOf(d)
	if mount.Mount == api.HomeMount {
		return path.Join(mount.Mount, u.Name)
	}
	if files, _ := v.FilesOf(d, u.Member); files.Mount == api.HomeMount {
		return path.Join(mount.Mount, files.Account)
	}
	return mount.Mount
}
