package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
)

// ErrProjectUsed refuses to remove a project that holds something.
var ErrProjectUsed = errors.New("the project is in use")

const tabProjects table[model.Project] = "projects"

var _ = registerTable(tabProjects, schema[model.Project]{
	place: 20, since: 6,
	id:     func(p *model.Project) string { return key(p.Name) },
	checks: []func(*View) error{(*View).checkProjectLines, (*View).checkAccess},
})

func (r reader) project(name string) (*model.Project, bool) {
	return first[model.Project](r, tabProjects, "id", key(name))
}

// Project returns the row of a project.
func (v *View) Project(name string) (model.Project, bool) {
	if p, ok := v.project(name); ok {
		return *p, true
	}
	return model.Project{}, false
}

// Projects returns the projects that have a row, by name.
func (v *View) Projects() []model.Project {
	return list(scan[model.Project](v.reader, tabProjects, "id", ""))
}

// HasProject reports whether a project has a row, a token, anything that it holds, or a history.
func (v *View) HasProject(name string) bool { return v.hasProject(name, v.rules()) }

// HasProject is View.HasProject by the rules of the entry.
func (t *tx) HasProject(name string) bool { return t.hasProject(name, t.ruleSet) }

// ProjectInUse reports whether a project has a row, a token, or anything that it holds. A name that has only past
// clusters and deleted volumes is not in use. It can be created, and then keeps that history.
func (r reader) ProjectInUse(name string) bool {
	_, hasRow := r.project(name)
	return hasRow || exists(scan(r, tabTokens, "project", key(name))) || len(r.belongings(name)) > 0
}

func (r reader) hasProject(name string, rules ruleSet) bool {
	if r.ProjectInUse(name) || len(r.DeletedVolumes(name)) > 0 {
		return true
	}
	// Only a removal parts a name from its history, so such a project must be there to be removed.
	return rules.has(projectHistory) && name == ProjectName(name) && r.hasHistory(name)
}

// hasHistory reports whether the ledger or any reservation names a project.
func (r reader) hasHistory(name string) bool {
	return exists(scan(r, tabLedger, "id", key(name))) ||
		slices.ContainsFunc(all(scan(r, tabReservations, "id", "")), func(res *model.Reservation) bool { return res.Project == name })
}

// belongings names the first object of each kind that a project holds.
func (r reader) belongings(name string) (held []string) {
	for res := range scan[model.Reservation](r, tabReservations, "name", key(name)) {
		held = append(held, fmt.Sprintf("reservation %s (%s)", res.Name, res.State))
		break
	}
	for h := range scan[model.Hold](r, tabHolds, "name", key(name)) {
		held = append(held, "offers that are held until "+h.Expires.Format(time.RFC3339))
		break
	}
	for d := range scan[model.DataVolume](r, tabDataVolumes, "name", key(name)) {
		held = append(held, "data volume "+d.Name)
		break
	}
	if images := r.imports(name); len(images) > 0 {
		held = append(held, "image "+images[0].Imported.Name)
	}
	for roll := range scan[model.AddedRoll](r, tabAddedRolls, "id", "") {
		if roll.Project == name {
			return append(held, "roll "+roll.ID())
		}
	}
	return held
}

func tokenByProject(k *model.Token) string {
	if k.Project == "" {
		return ""
	}
	return key(k.Project, k.ID)
}
