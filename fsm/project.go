package fsm

import (
	"time"

	"vcn/api"
)

// Project is what an operator has set for a project. A project that only tokens and reservations
// name has no row, and no limits.
type Project struct {
	Name        string
	Description string          `json:",omitempty"`
	Suspended   string          `json:",omitempty"` // the reason; empty if it is not suspended
	Quota       api.Quota       `json:",omitzero"`
	Budgets     []api.Budget    `json:",omitempty"`
	Groups      []api.GroupRule `json:",omitempty"`
	Created     time.Time
	// Modified is the Raft index of the last change to this record.
	Modified uint64
}

const tabProjects table[Project] = "projects"

var _ = registerTable(tabProjects, schema[Project]{
	place: 20, since: 6,
	id:     func(p *Project) string { return key(p.Name) },
	checks: []func(*View) error{(*View).checkProjectLines},
})

func (r reader) project(name string) (*Project, bool) {
	return first[Project](r, tabProjects, "id", key(name))
}

// Project returns the row of a project.
func (v *View) Project(name string) (Project, bool) {
	if p, ok := v.project(name); ok {
		return *p, true
	}
	return Project{}, false
}

// Projects returns the projects that have a row, by name.
func (v *View) Projects() []Project { return list(scan[Project](v.reader, tabProjects, "id", "")) }
