package fsm

import (
	"cmp"

	"vcn/api"
)

// Member is a person's role in a project.
type Member struct {
	Project string
	Person  string // PersonID
	Role    api.ProjectRole
	// Issuer and Subject say who it is before the first login.
	Issuer, Subject string       `json:",omitempty"`
	Budgets         []api.Budget `json:",omitempty"`
}

const tabMembers table[Member] = "members"

var _ = registerTable(tabMembers, schema[Member]{
	place: 22, since: 6,
	id:      func(m *Member) string { return key(m.Project, m.Person) },
	indexes: []index[Member]{{"person", func(m *Member) string { return key(m.Person, m.Project) }}},
})

// Members returns the people who were added to a project.
func (v *View) Members(project string) []Member {
	return list(scan[Member](v.reader, tabMembers, "id", key(project)))
}

// setMembers replaces all members of a project.
func (t *tx) setMembers(project string, members []Member) error {
	for _, old := range all(scan[Member](t.reader, tabMembers, "id", key(project))) {
		t.del(tabMembers, old)
	}
	for _, m := range members {
		if m.Project != project {
			return invalid("a member of project %q in project %s", m.Project, project)
		}
		if err := t.mayJoin(m.Person, project); err != nil {
			return err
		}
		m.Role = cmp.Or(m.Role, api.RoleMember)
		t.put(tabMembers, &m)
	}
	return nil
}
