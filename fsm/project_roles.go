package fsm

import (
	"cmp"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A person's role in a project is the highest of those that these rows give:
//
//	Member                           somebody has added the person
//	Project.Groups × Person.Groups   a rule names one of the person's groups
//
// None of them counts while Person.Lapsed is set.
//
// Many commands write these rows. reconcileRoles runs after each of them, so none can forget what
// depends on a role. So does reconcileLeavers, for the bookings that a person owns.

// RolesOf returns a person's role in each of their projects, by project.
func (r reader) RolesOf(person string) []model.Member {
	added := list(scan[model.Member](r, tabMembers, "person", key(person)))
	p, ok := first[model.Person](r, tabPeople, "id", key(person))
	if ok && p.HasLapsed() {
		return nil
	}
	if !ok || len(p.Groups) == 0 {
		return added
	}
	roles := map[string]model.Member{}
	for _, m := range added {
		roles[m.Project] = m
	}
	for project := range scan[model.Project](r, tabProjects, "id", "") {
		if rule, ok := project.RuleFor(p); ok && !roles[project.Name].Role.Includes(rule.Role) {
			m := roles[project.Name]
			m.Project, m.Person, m.Role = project.Name, person, rule.Role
			roles[project.Name] = m
		}
	}
	return slices.SortedFunc(maps.Values(roles), func(a, b model.Member) int { return cmp.Compare(a.Project, b.Project) })
}

// RoleIn returns a person's role in a project. It is empty if the person has none.
func (v *View) RoleIn(project, person string) api.ProjectRole {
	return v.Standing(project, person).Role
}

// keepDefault is called before a person may get a role, so that their requests mean the same afterwards.
func (t *tx) keepDefault(person string) {
	p, ok := get[model.Person](t.reader, tabPeople, key(person))
	if !ok || !t.has(stableDefaultProject) || t.Standing(p.Default, person).Role != "" {
		return
	}
	if p.HasLapsed() { // the default comes back with the roles
		return
	}
	only := ""
	if roles := t.RolesOf(person); len(roles) == 1 {
		only = roles[0].Project
	}
	if p.Default != only {
		p.Default = only
		t.putPerson(p)
	}
}

// keepDefaults is keepDefault for everybody to whom a command gives a first role in its project.
func (t *tx) keepDefaults(c ProjectSet) {
	keep := func(person string) {
		if t.Standing(c.Project.Name, person).Role == "" {
			t.keepDefault(person)
		}
	}
	for _, m := range c.Members {
		keep(m.Person)
	}
	if len(c.Project.Groups) > 0 {
		for _, p := range all(scan[model.Person](t.reader, tabPeople, "id", "")) {
			if _, ruled := c.Project.RuleFor(p); ruled {
				keep(p.ID)
			}
		}
	}
}

// reconcileRoles ends the tokens and invitations whose makers have lost their role by the writes of a command, and notes
// that accounts may be behind.
func (t *tx) reconcileRoles() {
	var makers []string // prefixes in the indexes by maker
	for _, w := range t.writes {
		if movesAccounts(w) {
			t.state.MembersIndex = t.index
		}
		switch row := cmp.Or(w.old, w.row).(type) {
		case *model.Member:
			makers = append(makers, key(row.Person))
		case *model.Person:
			makers = append(makers, key(row.ID))
		case *model.Project:
			if len(row.Groups) > 0 {
				makers = append(makers, "")
			}
		}
	}
	for _, prefix := range makers {
		for _, i := range all(scan[model.Invitation](t.reader, tabInvitations, "maker", prefix)) {
			if t.Standing(i.Project, i.Maker).Role != api.RoleManager {
				t.del(tabInvitations, i)
				t.emitForProject(i.Project, event.InvitationVoided{Project: i.Project, Person: i.Name})
			}
		}
		for _, k := range all(scan[model.Token](t.reader, tabTokens, "maker", prefix)) {
			if !t.backed(k) {
				t.del(tabTokens, k)
				t.emitForProject(k.Project, event.TokenVoided{Token: eventToken(k), LostRole: k.MakerRole()})
			}
		}
	}
}

// backed reports whether the person who made a token could still make it. It is true if no person did.
func (r reader) backed(k *model.Token) bool {
	return k.Maker == "" || r.Standing(k.Project, k.Maker).Role.Includes(k.MakerRole())
}

func tokenByMaker(k *model.Token) string {
	if k.Maker == "" {
		return ""
	}
	return key(k.Maker, k.ID)
}
