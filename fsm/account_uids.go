package fsm

import (
	"fmt"
	"maps"
	"slices"

	"vcn/fsm/model"
)

// An account name has one uid in its project for good, so that the files of a data volume fit each cluster. A member's
// names share a uid, and no other member is given one of them: see account_names.go.
//
// Log entries have no uids. Apply looks them up, and gives the next one to each new name.

const (
	// firstUID to projectUIDMax are those that a project gives.
	firstUID      = 2001
	projectUIDMax = 54999
	// localUIDMax and those below it are for accounts that cannot have their project's uid, because the project has none
	// left or the cluster has it already. They hold in one cluster only, and are enough for accountsEverMax.
	localUIDMax = 59999
)

// accountUID is the uid of an account name in a project. A restored state keeps a uid from being given by a row without a name.
type accountUID struct {
	Project, Name string
	UID           int
	// Member is the first member who had the name. Own says that it came from that person's profile.
	Member string `json:",omitempty"`
	Own    bool   `json:",omitzero"`
	// Seeded says that the name is older than the table, so data volumes may have its files under another uid.
	Seeded bool `json:",omitzero"`
}

const tabUIDs table[accountUID] = "uids"

var _ = registerTable(tabUIDs, schema[accountUID]{
	place: 39, since: 8,
	id: func(a *accountUID) string { return key(a.Project, a.Name) },
	indexes: []index[accountUID]{
		{"uid", func(a *accountUID) string { return key(a.Project, a.UID, a.Name) }},
		{"own", uidByOwner},
		{"seeded", uidIfSeeded},
	},
	checks: []func(*View) error{(*View).checkUIDs},
})

func uidByOwner(a *accountUID) string {
	if !a.Own {
		return ""
	}
	return key(a.Project, a.Member, a.UID, a.Name)
}

func uidIfSeeded(a *accountUID) string {
	if !a.Seeded {
		return ""
	}
	return key(a.Project, a.Name)
}

// ownNames returns the names that a member's profile has had in a project, the first uid first.
func (r reader) ownNames(project, member string) []*accountUID {
	return all(scan(r, tabUIDs, "own", key(project, member)))
}

// lastUID returns the highest uid that a project has given, or the one before firstUID.
func (r reader) lastUID(project string) int {
	for row := range back(r, tabUIDs, "uid", key(project, projectUIDMax+1)) {
		if row.Project == project {
			return row.UID
		}
		break
	}
	return firstUID - 1
}

// lastUIDs returns Records.LastUIDs of some projects.
func (r reader) lastUIDs(projects []string) map[string]int {
	last := map[string]int{}
	for _, project := range projects {
		if uid := r.lastUID(project); uid >= firstUID {
			last[project] = uid
		}
	}
	if len(last) == 0 {
		return nil
	}
	return last
}

// HasUIDsLeft reports whether a project can give a uid to a new account name.
func (r reader) HasUIDsLeft(project string) bool { return r.lastUID(project) < projectUIDMax }

// numberBooked gives the accounts of new reservations their uids.
func (t *tx) numberBooked(c ReservationBook) {
	if !t.has(projectUIDs) {
		return
	}
	for i := range c.Reservations {
		if r := &c.Reservations[i]; i > 0 && c.SameAccounts {
			r.Users = c.Reservations[0].Users
		} else {
			t.numberAccounts(r, 0)
		}
	}
}

// recordAccounts follows a change of a reservation's accounts: it numbers the new ones, and notes whose the removed ones were.
func (t *tx) recordAccounts(old, r *model.Reservation) {
	if t.has(projectUIDs) {
		r.LeftMembers = leftMembersAfter(old, r.Spec)
		t.numberAccounts(r, len(old.Users))
	}
}

// numberAccounts gives uids to all but the first accounts of a reservation.
func (t *tx) numberAccounts(r *model.Reservation, keep int) {
	if keep >= len(r.Users) {
		return
	}
	r.Users = slices.Clone(r.Users)
	members, taken, writes := membersByAccount(r), make(map[int]bool, len(r.Users)), len(t.writes)
	local := localUIDMax
	for i := range r.Users {
		u := &r.Users[i]
		if i >= keep {
			uid, ok := t.giveUID(r.Project, u.Name, members[u.Name])
			for ; !ok || taken[uid]; local-- {
				uid, ok = local, true
			}
			u.UID = uid
		}
		taken[u.UID] = true
	}
	if len(t.writes) > writes {
		t.touchKeepersOf(r.Project) // for Records.LastUIDs and ClusterWork.AbsentUIDs
	}
}

// membersByAccount returns the ids of the members who have or had accounts in a reservation.
func membersByAccount(r *model.Reservation) map[string]string {
	members := map[string]string{}
	maps.Copy(members, r.LeftMembers)
	for _, u := range r.Spec.Users {
		if u.Member != "" {
			members[u.Name] = u.Member
		}
	}
	return members
}

// giveUID returns the project's uid of an account. member may be empty. ok is false if the project has none left.
func (t *tx) giveUID(project, name, member string) (uid int, ok bool) {
	row, known := get(t.reader, tabUIDs, key(project, name))
	if known && (member == "" || row.Own) {
		return row.UID, true
	}
	p, _ := get(t.reader, tabPeople, key(member))
	own := t.ownNames(project, member)
	if known {
		if name == p.Account && len(own) == 0 && row.isOpenTo(member) { // such as a guest who has become a member
			row.Member, row.Own = member, true
			t.put(tabUIDs, &row)
		}
		return row.UID, true
	}
	row = accountUID{Project: project, Name: name, UID: t.lastUID(project) + 1, Member: member, Own: isNamedAfter(name, p.Account)}
	if name == p.Account && len(own) > 0 {
		row.UID = own[0].UID
	}
	if row.UID > projectUIDMax {
		return 0, false
	}
	t.put(tabUIDs, &row)
	return row.UID, true
}

// isOpenTo reports whether no other member has had the name.
func (a *accountUID) isOpenTo(member string) bool { return a.Member == "" || a.Member == member }

// absentUIDs returns ClusterWork.AbsentUIDs. With them a frontend converts an old volume for all its people at once,
// and knows the former names of its own accounts. It leaves out a name whose uid another account has in this cluster.
func (r reader) absentUIDs(res *model.Reservation) map[string]int {
	names := r.namesOnVolumes(res)
	if len(names) == 0 && len(res.Spec.Volumes) == 0 {
		return nil
	}
	absent, inCluster, taken := map[string]int{}, map[string]bool{}, map[int]bool{}
	for _, u := range res.Users {
		inCluster[u.Name], taken[u.UID] = true, true
	}
	for _, name := range names {
		if row, ok := first(r, tabUIDs, "id", key(res.Project, name)); ok && !inCluster[name] && !taken[row.UID] {
			absent[name] = row.UID
		}
	}
	for _, u := range res.Users {
		row, ok := first(r, tabUIDs, "id", key(res.Project, u.Name))
		if !ok {
			continue
		}
		if u.Gone {
			absent[u.Name] = u.UID
		}
		for alias := range scan(r, tabUIDs, "uid", key(res.Project, row.UID)) {
			if !inCluster[alias.Name] {
				absent[alias.Name] = u.UID
			}
		}
	}
	if len(absent) == 0 {
		return nil
	}
	return absent
}

// namesOnVolumes returns the accounts that may have files with outdated uids on the volumes that a cluster has.
// The state mostly knows who has a home on a volume, but never who has other files there.
func (r reader) namesOnVolumes(res *model.Reservation) (names []string) {
	hasOtherFiles := false
	for v := range scan(r, tabDataVolumes, "reservation", key(res.ID)) {
		for i := range v.Homes {
			names = append(names, v.Homes[i].Account)
		}
		hasOnlyKnownHomes := v.HomesKnown && (v.Of != "" || res.HasHomesOn(v))
		hasOtherFiles = hasOtherFiles || !hasOnlyKnownHomes
	}
	if hasOtherFiles {
		for row := range scan(r, tabUIDs, "seeded", key(res.Project)) {
			names = append(names, row.Name)
		}
	}
	return names
}

// recoverUIDs adds the uids that the restored state has missed. Those of live clusters get their names back. The
// others are never given again.
func (t *tx) recoverUIDs(m *model.Merge) {
	if !t.has(projectUIDs) {
		return
	}
	for i := range m.Clusters {
		r := &m.Clusters[i].Reservation
		members := membersByAccount(r)
		for _, u := range r.Users {
			t.recoverUID(accountUID{Project: r.Project, Name: u.Name, UID: u.UID, Member: members[u.Name]})
		}
	}
	for _, project := range slices.Sorted(maps.Keys(m.LastUIDs)) {
		if last := min(m.LastUIDs[project], projectUIDMax); last > t.lastUID(project) {
			t.put(tabUIDs, &accountUID{Project: project, UID: last})
		}
	}
}

func (t *tx) recoverUID(row accountUID) {
	if _, known := first(t.reader, tabUIDs, "id", key(row.Project, row.Name)); known || row.UID > projectUIDMax {
		return
	}
	p, _ := get(t.reader, tabPeople, key(row.Member))
	row.Own = isNamedAfter(row.Name, p.Account)
	for _, other := range all(scan(t.reader, tabUIDs, "uid", key(row.Project, row.UID))) {
		if !other.Own || other.Member != row.Member {
			return
		}
		row.Own = true // the restored profile has its former name
	}
	t.put(tabUIDs, &row)
}

func (v *View) checkUIDs() error {
	last := &accountUID{}
	for row := range scan(v.reader, tabUIDs, "uid", "") {
		if row.UID < firstUID || row.UID > projectUIDMax {
			return fmt.Errorf("account %q of project %s has the uid %d", row.Name, row.Project, row.UID)
		}
		isShared := row.Project == last.Project && row.UID == last.UID
		isOneMember := row.Own && last.Own && row.Member == last.Member
		if isShared && !isOneMember {
			return fmt.Errorf("the accounts %q and %q of project %s share the uid %d", last.Name, row.Name, row.Project, row.UID)
		}
		last = row
	}
	return nil
}
