package present

import (
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Project returns a project with what it holds now.
func Project(v *fsm.View, who caller.Caller, p model.Project, records api.RecordsUse) api.ProjectDetail {
	d := api.ProjectDetail{Name: p.Name, Description: p.Description, Suspended: p.Suspended, Quota: p.Quota, Budgets: p.Budgets, Groups: p.Groups}
	held, over := v.Held(p.Name, time.Now())
	d.Held = held
	d.OverQuota, d.OverQuotaParts = over.Fields()
	d.Members = Members(v, who, p.Name)
	d.Balances, d.Later = v.Balances(p.Name, time.Now()), v.LaterBalances(p.Name, time.Now())
	d.Created, d.Weight = timeOrNil(p.Created), p.FairWeight()
	d.Reach, d.ReachFrom, d.Shares = p.Reach, p.ReachFrom, p.Shares
	if p.NoSiteBackups {
		d.SiteBackups = api.SiteBackupsOff
	}
	for _, deleted := range v.DeletedVolumes(p.Name) {
		d.DeletedVolumes = append(d.DeletedVolumes, deleted.Name)
	}
	d.Warn(warning.Rules(p.Reach, p.ReachFrom)...)
	for _, name := range p.Shares {
		if !slices.ContainsFunc(v.Hosts(), func(h model.Host) bool { return slices.Contains(h.Shares, name) }) {
			d.Warn(warning.ShareMissing(name))
		}
	}
	for _, pool := range unknownPools(v, d) {
		d.Warn(warning.LimitWithoutDevices(pool))
	}
	if d.Records = records; records.NearlyFull() {
		d.Warn(warning.RecordsNearlyFull(records))
	}
	return d
}

// unknownPools returns the pools that a project's quota or budgets name, and no host has.
func unknownPools(v *fsm.View, d api.ProjectDetail) []string {
	named := maps.Collect(d.Quota.Devices.All())
	for _, p := range d.Quota.Periods {
		maps.Insert(named, p.Devices.All())
	}
	for _, b := range d.Balances {
		named[b.Pool()] = 0
	}
	return withoutHosts(v, named)
}

// withoutHosts returns those of some pools that no host has.
func withoutHosts(v *fsm.View, named map[string]int) []string {
	if delete(named, ""); len(named) == 0 {
		return nil
	}
	for _, h := range v.Hosts() {
		for _, device := range h.Devices {
			delete(named, device.Pool)
		}
	}
	return slices.Sorted(maps.Keys(named))
}

// Members returns everybody who has a role in a project.
func Members(v *fsm.View, who caller.Caller, project string) (out []api.ProjectMember) {
	for _, s := range v.Roster(project) {
		if !who.May(caller.ReadPeople, project) {
			s.Person.Mail = ""
		}
		out = append(out, s.Shown())
	}
	return out
}

// Memberships returns a person's roles.
func Memberships(v *fsm.View, person string) []api.Membership {
	var out []api.Membership
	for _, m := range v.RolesOf(person) {
		p, _ := v.Project(m.Project)
		out = append(out, api.Membership{Project: m.Project, Suspended: p.Suspended, Role: m.Role})
	}
	return out
}
