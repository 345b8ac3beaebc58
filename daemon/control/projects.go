package control

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/internal/caller"
)

// ApplyProject makes a project what its specification says. With onlyNew it refuses a project that
// exists. If nothing differs, it writes nothing.
func (c *Control) ApplyProject(ctx context.Context, who caller.Caller, spec api.ProjectSpec, onlyNew bool) error {
	if errs := spec.Validate(); len(errs) > 0 {
		return api.Invalid("invalid project", errs)
	}
	return c.setProject(ctx, who, spec.Name, func(v *fsm.View, cmd *fsm.ProjectSet) error {
		p := &cmd.Project
		switch known := v.ProjectInUse(p.Name); {
		case known && onlyNew:
			return advise(api.CodeConflict, "project "+p.Name+" exists already", wording.RunWith("change it", "project change "+p.Name))
		case !known:
			limits := c.ProjectDefault()
			p.Quota, p.Budgets = limits.Quota, limits.Budgets
			p.Reach, p.ReachFrom = limits.Reach, limits.ReachFrom
		}
		p.Description = spec.Description
		if spec.Quota != nil {
			p.Quota = *spec.Quota
		}
		p.Budgets, p.Groups = replaced(p.Budgets, spec.Budgets), replaced(p.Groups, spec.Groups)
		p.Reach, p.ReachFrom = replaced(p.Reach, spec.Reach), replaced(p.ReachFrom, spec.ReachFrom)
		reach, from := p.Perimeter().Texts()
		p.Reach, p.ReachFrom = unlessAll(reach), unlessAll(from)
		p.Shares = slices.Sorted(slices.Values(replaced(p.Shares, spec.Shares)))
		if spec.SiteBackups != "" {
			p.NoSiteBackups = spec.SiteBackups == api.SiteBackupsOff
		}
		if spec.Weight != nil {
			p.SetWeight(*spec.Weight)
		}
		return c.people.ReplaceMembers(v, cmd, spec.Members)
	})
}

// replaced returns the given list, or the old one if it was left out.
func replaced[T any](old, given []T) []T {
	if given == nil {
		return old
	}
	return given
}

// unlessAll returns nil for rules that allow everything, so that an open project stores no rules.
func unlessAll(rules []string) []string {
	if slices.Contains(rules, api.ReachAll) {
		return nil
	}
	return rules
}

// SuspendProject suspends a project for a reason. An empty reason resumes it.
func (c *Control) SuspendProject(ctx context.Context, who caller.Caller, name, reason string) error {
	return c.setProject(ctx, who, name, func(v *fsm.View, cmd *fsm.ProjectSet) error {
		if !v.HasProject(name) {
			return noProject(name)
		}
		cmd.Project.Suspended = reason
		return nil
	})
}

// setProject commits what edit makes of a project's row.
func (c *Control) setProject(ctx context.Context, who caller.Caller, name string, edit func(*fsm.View, *fsm.ProjectSet) error) error {
	_, err := commit(c, request{}, nil, func() (res fsm.Result, err error) {
		v := c.cfg.State.View()
		old, stored := v.Project(name)
		cmd := fsm.ProjectSet{Project: old, Was: old.Modified, By: who.Name}
		cmd.Project.Name = name
		if err := edit(v, &cmd); err != nil {
			return res, err
		}
		if stored && !cmd.SetMembers && reflect.DeepEqual(old, cmd.Project.Normal()) {
			return res, nil
		}
		return c.apply(ctx, cmd)
	})
	return c.people.MemberProblem(err)
}

// RemoveProject removes a project that holds nothing, with its members and tokens.
func (c *Control) RemoveProject(ctx context.Context, who caller.Caller, name string) error {
	_, err := c.apply(ctx, fsm.ProjectRemove{Name: name, By: who.Name})
	switch {
	case errors.Is(err, fsm.ErrNotFound):
		return noProject(name)
	case errors.Is(err, fsm.ErrProjectUsed):
		return refuse(api.CodeConflict, strings.TrimPrefix(reasonOf(err), fsm.ErrProjectUsed.Error()+": "),
			"release its reservations, and remove its volumes and rolls first; or keep them, and suspend the project")
	}
	for _, a := range c.cfg.State.View().Approvals() { // only a removal in an older log format leaves any
		if err == nil && a.Project == name && a.State == api.ApprovalPending {
			_, err = c.apply(ctx, fsm.HoldRelease{ID: a.ID})
		}
	}
	return c.problem(err)
}

func noProject(name string) error {
	return advise(api.CodeNotFound, fmt.Sprintf("there is no project %.100s", name), wording.Listed("project list"))
}

// ProjectDefault returns the limits that new projects get.
func (c *Control) ProjectDefault() api.Limits {
	if m, _ := c.cfg.State.View().Meta(); m.NewProjects != nil {
		return *m.NewProjects
	}
	return api.Limits{}
}

// SetProjectDefault replaces the limits that new projects get. Rules that are left out stay, so an older client opens nothing.
func (c *Control) SetProjectDefault(ctx context.Context, who caller.Caller, limits api.Limits) error {
	if errs := limits.Validate(); len(errs) > 0 {
		return api.Invalid("invalid limits", errs)
	}
	old := c.ProjectDefault()
	reach, from := (*api.Perimeter)(nil).Narrow(replaced(old.Reach, limits.Reach), replaced(old.ReachFrom, limits.ReachFrom)).Texts()
	limits.Reach, limits.ReachFrom = unlessAll(reach), unlessAll(from)
	_, err := c.apply(ctx, fsm.ProjectDefaultSet{Limits: limits, By: who.Name})
	return c.problem(err)
}
