package fsm

import (
	"errors"
	"fmt"
	"time"

	"vcn/api"
)

// ErrProjectUsed refuses to remove a project that holds something.
var ErrProjectUsed = errors.New("the project is in use")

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

// Normal returns the row as the log gives it back: an empty list is nil.
func (p Project) Normal() Project {
	p.Quota.Periods, p.Budgets, p.Groups = nilIfEmpty(p.Quota.Periods), nilIfEmpty(p.Budgets), nilIfEmpty(p.Groups)
	return p
}

func nilIfEmpty[T any](list []T) []T {
	if len(list) == 0 {
		return nil
	}
	return list
}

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

// HasProject reports whether a project has a row, a token, or anything that it holds.
func (v *View) HasProject(name string) bool { return v.hasProject(name) }

func (r reader) hasProject(name string) bool {
	if _, ok := r.project(name); ok {
		return true
	}
	for range scan[Token](r, tabTokens, "project", key(name)) {
		return true
	}
	return len(r.belongings(name)) > 0 || len(r.deletedVolumes(name)) > 0
}

// belongings names the first object of each kind that a project holds.
func (r reader) belongings(name string) (held []string) {
	for res := range scan[Reservation](r, tabReservations, "name", key(name)) {
		held = append(held, fmt.Sprintf("reservation %s (%s)", res.Name, res.State))
		break
	}
	for h := range scan[Hold](r, tabHolds, "name", key(name)) {
		held = append(held, "offers that are held until "+h.Expires.Format(time.RFC3339))
		break
	}
	for d := range scan[DataVolume](r, tabDataVolumes, "name", key(name)) {
		held = append(held, "data volume "+d.Name)
		break
	}
	if images := r.imports(name); len(images) > 0 {
		held = append(held, "image "+images[0].Imported.Name)
	}
	for roll := range scan[AddedRoll](r, tabAddedRolls, "id", "") {
		if roll.Project == name {
			return append(held, "roll "+roll.ID())
		}
	}
	return held
}

func tokenByProject(k *Token) string {
	if k.Project == "" {
		return ""
	}
	return key(k.Project, k.ID)
}
