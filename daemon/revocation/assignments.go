package revocation

import (
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// version is a row as an assignment had it at a Raft index.
type version[T any] struct {
	row   *T
	index uint64
}

// newest has the newest version of each row, by id.
type newest[T any] map[string]version[T]

func (n newest[T]) addVersion(id string, row T, index uint64) {
	if index > n[id].index {
		n[id] = version[T]{&row, index}
	}
}

func (n newest[T]) sorted() (all []version[T]) {
	for _, id := range slices.Sorted(maps.Keys(n)) {
		all = append(all, n[id])
	}
	return all
}

// Assignments is what the hosts were told by entries that are lost.
type Assignments struct {
	projects newest[model.Project]
	records  newest[model.Reservation]
	series   newest[model.Series]
	work     newest[model.ClusterWork]
	volumes  newest[model.DataVolume]
}

// AssignmentsOf picks the newest versions from the hosts' answers.
func AssignmentsOf(held []model.Holdings, lost model.LostLog) Assignments {
	a := Assignments{newest[model.Project]{}, newest[model.Reservation]{}, newest[model.Series]{}, newest[model.ClusterWork]{}, newest[model.DataVolume]{}}
	for i := range held {
		told := &held[i].Assignment
		if !lost.Has(told.Index) {
			continue
		}
		for _, p := range told.Records.Projects {
			a.projects.addVersion(p.Name, p, told.Index)
		}
		for _, c := range told.Records.Clusters {
			a.records.addVersion(c.Reservation.ID, c.Reservation, told.Index)
		}
		for _, s := range told.Records.Series {
			a.series.addVersion(s.ID, s, told.Index)
		}
		for _, d := range told.Records.DataVolumes {
			a.volumes.addVersion(d.ID, d, told.Index)
		}
		for id, c := range told.Clusters {
			a.work.addVersion(id, c, told.Index)
		}
	}
	return a
}

// addRevocations adds those of some changes that take something away. The others only show what the state lacks.
func (h *History) addRevocations(index uint64, at time.Time, changes ...model.AccessChange) {
	h.addChanges(index, at, slices.DeleteFunc(changes, func(c model.AccessChange) bool { return !c.Narrows })...)
}

// Recorded returns what the state allows, and the records of projects, clusters and volumes do not.
func (a Assignments) Recorded(v *fsm.View) (h History) {
	for _, p := range a.projects.sorted() {
		restored, _ := v.Project(p.row.Name)
		h.addRevocations(p.index, p.row.Created, fsm.ProjectAccessChanges(&restored, p.row)...)
	}
	for _, r := range a.records.sorted() {
		if restored, ok := v.Reservation(r.row.ID); ok {
			h.addRevocations(r.index, restored.Created, fsm.ClusterAccessChanges(&restored, r.row)...)
			h.addChanges(r.index, restored.Created, fsm.CourseOwnerChanges(r.row.ID, restored.Owners(), r.row.Owners())...)
		}
	}
	for _, s := range a.series.sorted() {
		if restored, ok := v.Series(s.row.ID); ok {
			h.addChanges(s.index, restored.Created, fsm.CourseOwnerChanges(s.row.ID, restored.Owners(), s.row.Owners())...)
		}
	}
	for _, d := range a.volumes.sorted() { // also where it narrows nothing: it replaces an earlier hand-over that a trail knows
		h.addChanges(d.index, d.row.Created, d.row.VolumeOwner().AccessChange(false))
	}
	return h
}

// Implied returns what must go so that no cluster gets wider rules, an account or a key that it did not have. It
// guesses at the cause, so v should have all revocations that are known.
func (a Assignments) Implied(v *fsm.View) (h History) {
	for _, r := range a.records.sorted() {
		if v.LostLog().Has(r.row.Modified) {
			h.addRevocations(r.index, r.row.Created, impliedByAccounts(v, r.row)...)
		}
	}
	for _, c := range a.work.sorted() {
		restored, ok := v.Reservation(c.row.ID)
		if ok && c.index > a.records[c.row.ID].index {
			h.addRevocations(c.index, restored.Created, impliedByWork(v, restored, c.row)...)
		}
	}
	return h
}

// impliedByAccounts returns what would make the leader's task "accounts" add an account or a key to a recorded cluster.
func impliedByAccounts(v *fsm.View, r *model.Reservation) (changes []model.AccessChange) {
	due, behind := v.AccountsBehind(r)
	if !behind {
		return nil
	}
	for _, u := range due {
		if u.Member == "" || u.OwnKeys {
			continue
		}
		if had, ok := r.Account(u.Name); ok {
			changes = append(changes, profileKeysBeyond(u.Member, u.Keys, had.Keys)...)
		} else if r.Spec.AllMembers {
			changes = append(changes, removalOfMember(v, r.Project, u.Member)...)
		}
	}
	if r.Opens != "" { // an opening has the accounts of all dates
		for _, date := range v.Course(r.Opens).Current {
			changes = append(changes, accountsBeyond(date, r)...)
		}
	}
	return changes
}

// accountsBeyond returns the accounts of a date that an opening lacks.
func accountsBeyond(date, opening *model.Reservation) []model.AccessChange {
	narrowed := *date
	narrowed.Spec.Users = opening.Spec.Users
	return fsm.ClusterAccessChanges(date, &narrowed)
}

// removalOfMember ends a person's role in a project. The next login gives back a group that the person is still in.
func removalOfMember(v *fsm.View, project, person string) (changes []model.AccessChange) {
	standing := v.Standing(project, person)
	if standing.Person.Created.After(v.Gap().To) { // the cluster could not have had the account
		return nil
	}
	if standing.Added.Role.Includes(api.RoleMember) {
		changes = append(changes, model.AccessChange{Grant: model.Grant{Kind: model.GrantMember, Project: project, Object: person}, Narrows: true})
	}
	p, _ := v.Project(project)
	for _, rule := range p.Groups {
		if rule.Role != api.RoleViewer {
			changes = append(changes, model.AccessChange{Grant: model.Grant{Kind: model.GrantGroup, Object: person, Item: rule.Group}, Narrows: true})
		}
	}
	return changes
}

// impliedByWork compares a cluster with what a host without its record was told. That does not show whether the
// project or the cluster was changed, so only the cluster is narrowed.
func impliedByWork(v *fsm.View, restored model.Reservation, c *model.ClusterWork) []model.AccessChange {
	restored.Spec.Reach, restored.Spec.ReachFrom = v.Perimeter(restored.Project, &restored.Spec).Texts()
	told := restored
	told.Spec.Reach, told.Spec.ReachFrom = c.Closed.Texts()
	told.Spec.Expose, told.Spec.Shares = c.Expose, c.Shares
	told.Spec.Users = nil
	var profiles []model.AccessChange
	for _, u := range restored.Spec.Users {
		i := slices.IndexFunc(c.Users, func(had model.User) bool { return had.Name == u.Name && !had.Gone })
		member, isMember := v.AccountHolder(restored.Project, u.Member)
		if i < 0 {
			told.Spec.AllMembers = told.Spec.AllMembers && !isMember
			continue
		}
		u.Keys, u.Admin = c.Users[i].Keys, c.Users[i].Admin
		told.Spec.Users = append(told.Spec.Users, u)
		if isMember && !u.OwnKeys {
			profiles = append(profiles, profileKeysBeyond(member.ID, member.Keys, u.Keys)...)
		}
	}
	return append(fsm.ClusterAccessChanges(&restored, &told), profiles...)
}

// profileKeysBeyond compares the keys of a profile with those that its account had.
func profileKeysBeyond(person string, profile, account []string) []model.AccessChange {
	return fsm.PersonAccessChanges(&model.Person{ID: person, Keys: profile}, &model.Person{ID: person, Keys: account})
}
