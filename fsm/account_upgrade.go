package fsm

import (
	"cmp"
	"maps"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// Before release 0.6 a home did not record its member, and a uid was the account's place in its cluster. This file
// catches up on both, once. Later it would be unsafe: anybody can put a name or a public key into a profile.

// beginProjectAccounts gives each account of a project its uid, and each home its member.
func (t *tx) beginProjectAccounts() {
	if t.count(tabUIDs) > 0 { // a recovery has done it
		return
	}
	rosters := map[string][]model.Person{} // of the projects with data volumes
	var volumes []model.DataVolume
	for _, v := range list(scan(t.reader, tabDataVolumes, "id", "")) {
		if v.Project != ProjectName(v.Project) || v.GoneIndex != 0 {
			continue
		}
		if _, read := rosters[v.Project]; !read && v.Of == "" {
			rosters[v.Project] = t.accountHolders(v.Project)
		}
		t.bindHomes(&v, rosters[v.Project])
		volumes = append(volumes, v)
	}
	t.seedUIDs(volumes, rosters)
	for _, old := range all(scan(t.reader, tabReservations, "name", "")) {
		if old.Placed() {
			continue // its disks have its numbers
		}
		r := clone(old)
		if t.numberAccounts(r, 0); !slices.EqualFunc(r.Users, old.Users, func(a, b model.User) bool { return a.UID == b.UID }) {
			t.save(r)
		}
	}
}

// accountHolders returns the members and managers of a project whose profiles have an account name.
func (r reader) accountHolders(project string) (people []model.Person) {
	for _, s := range r.Roster(project) {
		if s.Role.Includes(api.RoleMember) && s.Person.Account != "" {
			people = append(people, s.Person)
		}
	}
	return people
}

// bindHomes records the members of a volume's homes, as far as the state can tell them.
func (t *tx) bindHomes(v *model.DataVolume, people []model.Person) {
	homes, live := t.homesLeftOn(v)
	at := map[string]*api.Home{}
	for i := range homes {
		at[homes[i].Account] = &homes[i]
	}
	for _, r := range live {
		for _, u := range r.Spec.Users {
			if h := at[u.Name]; h != nil {
				h.Member = cmp.Or(h.Member, u.Member)
			}
		}
	}
	for _, p := range people {
		if h := at[p.Account]; h != nil && h.Member == "" && (p.ID == v.Person || fitsProfile(*h, p)) {
			h.Member = p.ID
		}
	}
	bindRenamed(homes, people)
	bindOnlyAdmin(homes, v.Person)
	if slices.ContainsFunc(homes, func(h api.Home) bool { return h.Member != "" }) {
		v.Homes = t.withErasure(homes)
		t.putData(*v)
	}
}

// fitsProfile reports whether a home with the name of a profile is that person's.
func fitsProfile(h api.Home, p model.Person) bool {
	if hasMail(p, h.Person.Mail) || sharedKeys(h, p) > 0 {
		return true
	}
	return len(h.Keys) == 0 && !isFromList(h)
}

func sharedKeys(h api.Home, p model.Person) (n int) {
	for _, k := range p.Keys {
		if slices.Contains(h.Keys, api.KeyFingerprint(k)) {
			n++
		}
	}
	return n
}

// bindRenamed gives a member without a home the one that has only that member's keys, if no other member has them.
func bindRenamed(homes []api.Home, people []model.Person) {
	for i, h := range homes {
		if h.Member != "" || isFromList(h) || len(h.Keys) == 0 {
			continue
		}
		holders := slices.DeleteFunc(slices.Clone(people), func(p model.Person) bool { return sharedKeys(h, p) < len(h.Keys) })
		if len(holders) == 1 && !hasHome(homes, holders[0].ID) {
			homes[i].Member = holders[0].ID
		}
	}
}

// bindOnlyAdmin gives the volume's person the home of its only admin, if the person has none.
func bindOnlyAdmin(homes []api.Home, person string) {
	if person == "" || hasHome(homes, person) {
		return
	}
	isCandidate := func(h api.Home) bool { return h.Admin && h.Member == "" }
	if i := slices.IndexFunc(homes, isCandidate); i >= 0 && !slices.ContainsFunc(homes[i+1:], isCandidate) {
		homes[i].Member = person
	}
}

func hasHome(homes []api.Home, member string) bool {
	return slices.ContainsFunc(homes, func(h api.Home) bool { return h.Member == member })
}

// seedUIDs fills the table of uids. A volume has the numbers of its last cluster, and needs no conversion if the table
// has them too. So these come first, from the largest volume on, and then the numbers of the live clusters.
func (t *tx) seedUIDs(volumes []model.DataVolume, rosters map[string][]model.Person) {
	slices.SortStableFunc(volumes, func(a, b model.DataVolume) int { return cmp.Compare(b.SizeBytes, a.SizeBytes) })
	var wanted []accountUID
	for _, v := range volumes {
		if last, ok := first(t.reader, tabReservations, "id", key(v.Last)); ok && v.Of == "" {
			wanted = append(wanted, uidsIn(last)...)
		} else if len(v.Homes) == 1 {
			wanted = append(wanted, accountUID{Project: v.Project, Name: v.Homes[0].Account, UID: firstUID})
		}
	}
	reservations := all(scan(t.reader, tabReservations, "id", ""))
	for _, counts := range []func(*model.Reservation) bool{(*model.Reservation).Placed, (*model.Reservation).Live, hasUsedVolumes} {
		for _, r := range reservations {
			if counts(r) {
				wanted = append(wanted, uidsIn(r)...)
			}
		}
	}
	for _, v := range volumes {
		for _, h := range v.Homes {
			wanted = append(wanted, accountUID{Project: v.Project, Name: h.Account, Member: h.Member})
		}
	}
	for _, w := range wanted {
		if w.UID != 0 && !exists(scan(t.reader, tabUIDs, "uid", key(w.Project, w.UID))) {
			t.seedUID(w)
		}
	}
	for _, w := range wanted {
		w.UID = t.lastUID(w.Project) + 1
		t.seedUID(w)
	}
	for _, project := range slices.Sorted(maps.Keys(rosters)) {
		for _, p := range rosters[project] { // a volume may have their files, from clusters that the state has forgotten
			if row, _ := get(t.reader, tabUIDs, key(project, p.Account)); row.isOpenTo(p.ID) {
				t.seedUID(accountUID{Project: project, Name: p.Account, UID: t.lastUID(project) + 1, Member: p.ID})
			}
		}
	}
}

func hasUsedVolumes(r *model.Reservation) bool {
	return !r.Live() && len(r.Mounts()) > 0 && r.Project == ProjectName(r.Project)
}

// uidsIn returns the numbers that a reservation has given.
func uidsIn(r *model.Reservation) (rows []accountUID) {
	members := membersByAccount(r)
	for _, u := range r.Users {
		rows = append(rows, accountUID{Project: r.Project, Name: u.Name, UID: u.UID, Member: members[u.Name]})
	}
	return rows
}

// seedUID adds a name, or the member of one that is there. Of two members it prefers the one whose profile has it.
func (t *tx) seedUID(seen accountUID) {
	row, known := get(t.reader, tabUIDs, key(seen.Project, seen.Name))
	if !known {
		row = accountUID{Project: seen.Project, Name: seen.Name, UID: seen.UID, Seeded: true}
	}
	was := row
	if p, ok := first(t.reader, tabPeople, "id", key(seen.Member)); ok && p.Account == seen.Name {
		row.Member, row.Own = seen.Member, true
	}
	row.Member = cmp.Or(row.Member, seen.Member)
	if row.UID <= projectUIDMax && (!known || row != was) {
		t.put(tabUIDs, &row)
	}
}
