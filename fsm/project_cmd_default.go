package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ProjectDefaultSet replaces the limits that new projects get.
type ProjectDefaultSet struct {
	Limits api.Limits
	By     string `json:",omitempty"` // for people
}

var _ = register[ProjectDefaultSet](TypeProjectDefaultSet)

func (c ProjectDefaultSet) apply(t *tx) error {
	if errs := c.Limits.Validate(); len(errs) > 0 {
		return invalid("%s", errs[0])
	}
	old, err := t.meta()
	if err != nil {
		return err
	}
	m := *old
	m.NewProjects = &c.Limits
	t.put(tabMeta, &m)
	t.emit("", "", event.ProjectDefaultsSet{By: actorOf(c.By)})
	return nil
}

// limitIfNew gives the default limits to a project that is not in use yet.
func (t *tx) limitIfNew(name, who string) error {
	m, err := t.meta()
	if err != nil || m.NewProjects == nil || name == "" {
		return nil
	}
	if t.ProjectInUse(name) {
		return nil
	}
	if !t.has(defaultLimitsAfterHistory) && t.HasProject(name) {
		return nil
	}
	limits := m.NewProjects
	p := model.Project{Name: name, Quota: limits.Quota, Budgets: limits.Budgets, Reach: limits.Reach, ReachFrom: limits.ReachFrom}
	return ProjectSet{Project: p, By: who}.apply(t)
}
