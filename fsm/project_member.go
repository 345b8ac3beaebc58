package fsm

import (
	"cmp"

	"vcn/api"
	"vcn/fsm/model"
)

const tabMembers table[model.Member] = "members"

var _ = registerTable(tabMembers, schema[model.Member]{
	place: 22, since: 6,
	id:      func(m *model.Member) string { return key(m.Project, m.Person) },
	indexes: []index[model.Member]{{"person", func(m *model.Member) string { return key(m.Person, m.Project) }}},
})

// Members returns the people who were added to a project.
func (v *View) Members(project string) []model.Member {
	return list(scan[model.Member](v.reader, tabMembers, "id", key(project)))
}

// setMembers replaces all members of a project.
func (t *tx) setMembers(project string, members []model.Member) error {
	for _, old := range all(scan[model.Member](t.reader, tabMembers, "id", key(project))) {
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
