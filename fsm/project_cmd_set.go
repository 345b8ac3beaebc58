package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ProjectSet makes or replaces the row of a project.
type ProjectSet struct {
	Project model.Project
	// Members replaces all members, if SetMembers.
	Members    []model.Member `json:",omitempty"`
	SetMembers bool           `json:",omitempty"`
	// Was is the Modified of the row that the command was decided on; 0 if there was no row.
	Was uint64 `json:",omitempty"`
	By  string `json:",omitempty"` // for people
}

var _ = register[ProjectSet](TypeProjectSet)

func (c ProjectSet) apply(t *tx) error {
	p := c.Project
	spec := api.ProjectSpec{Name: p.Name, Description: p.Description, Quota: &p.Quota, Budgets: p.Budgets, Groups: p.Groups,
		Reach: p.Reach, ReachFrom: p.ReachFrom, Shares: p.Shares, Weight: new(p.FairWeight())}
	if errs := spec.Validate(); len(errs) > 0 {
		return invalid("%s", errs[0])
	}
	old, known := t.project(p.Name)
	if !known {
		old = &model.Project{Created: t.now}
		t.beginProjectRow(p.Name)
	}
	if old.Modified != c.Was {
		return fmt.Errorf("project %s: %w", p.Name, ErrChanged)
	}
	p.Created, p.Modified = old.Created, t.index
	t.keepDefaults(c)
	t.put(tabProjects, &p)
	if err := t.applyAccess(old, &p); err != nil {
		return err
	}
	if c.SetMembers {
		if err := t.setMembers(p.Name, c.Members); err != nil {
			return err
		}
	}
	set := event.ProjectSet{Project: p.Name, Change: event.ProjectChanged, By: actorOf(c.By)}
	switch {
	case p.Suspended != "" && old.Suspended == "":
		set.Change, set.Reason = event.ProjectSuspended, clip(p.Suspended)
	case p.Suspended == "" && old.Suspended != "":
		set.Change = event.ProjectResumed
	case !known:
		set.Change = event.ProjectCreated
	}
	t.emitForProject(p.Name, set)
	return nil
}
