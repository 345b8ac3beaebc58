package fsm

import (
	"time"

	"vcn/fsm/model"
)

// projectName says since when a name means its present project. Backups and the audit trail know only names.
type projectName struct {
	Name    string
	Since   time.Time // zero: no other project is known to have had the name
	Removed int       // how many have had it
}

const tabProjectNames table[projectName] = "projectnames"

var _ = registerTable(tabProjectNames, schema[projectName]{place: 35, since: 7, id: func(p *projectName) string { return key(p.Name) }})

// beginProjectRow is called before a project gets a row. It may have lived on its tokens for long.
func (t *tx) beginProjectRow(name string) {
	if _, noted := first[projectName](t.reader, tabProjectNames, "id", key(name)); !noted && t.has(projectHistory) && t.HasProject(name) {
		t.put(tabProjectNames, &projectName{Name: name})
	}
}

// ProjectSince returns the time before which what has a project's name belonged to another project.
func (v *View) ProjectSince(name string) time.Time {
	if p, noted := first[projectName](v.reader, tabProjectNames, "id", key(name)); noted {
		return p.Since
	}
	// No token and no volume outlives its project, so each proves that the project is as old.
	p, _ := v.Project(name)
	since := p.Created
	for k := range scan[model.Token](v.reader, tabTokens, "project", key(name)) {
		since = model.Earliest(since, k.Created)
	}
	for d := range scan[model.DataVolume](v.reader, tabDataVolumes, "name", key(name)) {
		since = model.Earliest(since, d.Created)
	}
	return since
}
