package fsm

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Standing is what a person is in a project.
type Standing struct {
	// Person has only an id, an issuer and a subject before the first login.
	Person model.Person
	Role   api.ProjectRole // empty if the person has none, or if it has lapsed
	Added  model.Member    // zero if nobody has added the person
	Group  string          // whose rule gives the role; empty if Added does
}

// Standing returns what a person is in a project.
func (r reader) Standing(project, person string) (s Standing) {
	if m, ok := first[model.Member](r, tabMembers, "id", key(project, person)); ok {
		s.Role, s.Added = m.Role, *m
	}
	p, known := first[model.Person](r, tabPeople, "id", key(person))
	if !known {
		s.Person = model.Person{ID: person, Issuer: s.Added.Issuer, Subject: s.Added.Subject}
		return s
	}
	s.Person = *p
	if p.HasLapsed() {
		s.Role = ""
		return s
	}
	if row, ok := r.project(project); ok {
		if rule, ok := row.RuleFor(p); ok && !s.Role.Includes(rule.Role) {
			s.Role, s.Group = rule.Role, rule.Group
		}
	}
	return s
}

// Roster returns everybody who has a role in a project, also a lapsed one, by subject. If the project has
// rules, it reads all people.
func (r reader) Roster(project string) []Standing {
	ids := map[string]bool{}
	for m := range scan[model.Member](r, tabMembers, "id", key(project)) {
		ids[m.Person] = true
	}
	if row, ok := r.project(project); ok && len(row.Groups) > 0 {
		for p := range scan[model.Person](r, tabPeople, "id", "") {
			if _, ruled := row.RuleFor(p); ruled {
				ids[p.ID] = true
			}
		}
	}
	var out []Standing
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		out = append(out, r.Standing(project, id))
	}
	slices.SortStableFunc(out, func(a, b Standing) int { return cmp.Compare(a.Person.Subject, b.Person.Subject) })
	return out
}

// CanManage reports whether the person is a manager who can act. A lapsed role does not count. Nor does somebody who has
// never logged in, because their subject may be mistyped.
func (s Standing) CanManage() bool { return s.Role == api.RoleManager && !s.Person.Created.IsZero() }

// TakesLastManager reports whether a new row of a member takes the role manager away, and leaves nobody who can manage
// the project. A row without a role removes the member.
func (r reader) TakesLastManager(m model.Member) bool {
	s := r.Standing(m.Project, m.Person)
	if s.Added.Role != api.RoleManager || m.Role == api.RoleManager {
		return false
	}
	if project, ok := r.project(m.Project); ok {
		if rule, _ := project.RuleFor(&s.Person); rule.Role == api.RoleManager {
			return false
		}
	}
	return !slices.ContainsFunc(r.Roster(m.Project), func(other Standing) bool { return other.CanManage() && other.Person.ID != m.Person })
}

// EachPerson yields everybody who has logged in. The rows must not be changed.
func (v *View) EachPerson() iter.Seq[*model.Person] {
	return scan[model.Person](v.reader, tabPeople, "id", "")
}

// Shown returns a standing as the API shows it.
func (s Standing) Shown() api.ProjectMember {
	p := s.Person
	m := api.ProjectMember{ID: p.ID, Issuer: p.Issuer, Subject: p.Subject, Name: p.Name, Mail: p.Mail, Known: !p.Created.IsZero(),
		Account: p.Account, Keys: len(p.Keys), Role: s.Role, Added: s.Added.Role, Group: s.Group, Budgets: s.Added.Budgets}
	m.Lapses, m.Lapsed = s.Lapses(), p.Lapsed
	return m
}

// Lapses returns when the role ends without a login; zero if it does not.
func (s Standing) Lapses() time.Time {
	switch {
	case s.Role == "":
		return time.Time{}
	case s.Group == "":
		return s.Person.RolesUntil
	case s.Person.RolesUntil.IsZero():
		return s.Person.GroupsUntil
	}
	return model.Earliest(s.Person.GroupsUntil, s.Person.RolesUntil)
}
