package present

import (
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Project returns a project with what it holds now.
func Project(v *fsm.View, p model.Project) api.ProjectDetail {
	d := api.ProjectDetail{Name: p.Name, Description: p.Description, Suspended: p.Suspended, Quota: p.Quota, Budgets: p.Budgets, Groups: p.Groups}
	d.Held, d.OverQuota = v.Held(p.Name, time.Now())
	d.Members = Members(v, p.Name)
	d.Balances = v.Balances(p.Name, time.Now())
	d.Created = timeOrNil(p.Created)
	return d
}

// Members returns everybody who has a role in a project.
func Members(v *fsm.View, project string) (out []api.ProjectMember) {
	for _, s := range v.Roster(project) {
		out = append(out, s.Shown())
	}
	return out
}

// Memberships returns a person's roles.
func Memberships(v *fsm.View, person string) []api.Membership {
	var out []api.Membership
	for _, m := range v.RolesOf(person) {
		out = append(out, api.Membership{Project: m.Project, Role: m.Role})
	}
	return out
}
