package fsm

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// revokeOfProject repeats a revocation within a project, unless a later project has the name by now.
func (t *tx) revokeOfProject(r model.Revocation) (none api.Difference) {
	c, g := r.Change, r.Change.Grant
	if name, _ := get(t.reader, tabProjectNames, key(g.Project)); r.Time.Before(name.Since) {
		return none
	}
	var found string
	switch {
	case c.Removed:
		return t.removeProjectAgain(g.Project, r.Time)
	case g.Kind == model.GrantMember:
		found = t.lowerMember(g, c.Left.Role)
	case g.Kind == model.GrantInvitation:
		found = t.revokeInvitation(g)
	default:
		found = t.narrowProject(c)
	}
	return repetition("project", g.Project, g.Project, found)
}

// removeProjectAgain removes a project as of a time. If that would delete anything, it suspends the project instead.
func (t *tx) removeProjectAgain(name string, at time.Time) (none api.Difference) {
	d := repetition("project", name, name, "it was removed")
	if len(t.belongings(name)) > 0 || len(t.DeletedVolumes(name)) > 0 {
		suspension := model.AccessChange{Grant: model.Grant{Kind: model.GrantProject, Project: name}, Suspended: "it was removed before a restore"}
		if t.narrowProject(suspension) == "" {
			return none
		}
		d.Action = "vcn has suspended it, because it is not empty in the restored state; empty it, and remove it again"
		return d
	}
	if err := (ProjectRemove{Name: name}).apply(t); err != nil { // the state has never had it
		t.freeName(name, at)
	}
	row, _ := get(t.reader, tabProjectNames, key(name))
	row.Since = at.Add(time.Nanosecond)
	t.put(tabProjectNames, &row)
	return d
}

func (t *tx) lowerMember(g model.Grant, role api.ProjectRole) (found string) {
	m, ok := get(t.reader, tabMembers, key(g.Project, g.Object))
	if !ok || role.Includes(m.Role) {
		return ""
	}
	if role == "" {
		t.del(tabMembers, &m)
		return "the member " + t.memberName(&m) + " was removed"
	}
	m.Role = role
	t.put(tabMembers, &m)
	return "the role of " + t.memberName(&m) + " was lowered to " + string(role)
}

func (t *tx) revokeInvitation(g model.Grant) (found string) {
	i, ok := first(t.reader, tabInvitations, "id", key(g.Project, g.Object))
	if !ok || invitationGrant(i) != g {
		return ""
	}
	t.del(tabInvitations, i)
	return "the invitation of " + i.Name + " was used or revoked"
}

// narrowProject changes the row of a project, and makes its clusters follow.
func (t *tx) narrowProject(c model.AccessChange) (found string) {
	name := c.Grant.Project
	p, hasRow := get(t.reader, tabProjects, key(name))
	found = narrowProjectRow(&p, c)
	if found == "" {
		return ""
	}
	if !t.HasProject(name) { // it began after the snapshot, and its next token must not bring it back unrestricted
		if t.inRecovery() && !t.state.Recovery.Merged {
			return "" // the merge may bring its own row
		}
		if m, _ := t.meta(); m.NewProjects != nil {
			p.Quota, p.Budgets = m.NewProjects.Quota, m.NewProjects.Budgets
			if p.Reach == nil {
				p.Reach = m.NewProjects.Reach
			}
			if p.ReachFrom == nil {
				p.ReachFrom = m.NewProjects.ReachFrom
			}
		}
	}
	if !hasRow {
		t.beginProjectRow(name)
		p.Name, p.Created = name, t.now
	}
	p.Modified = t.index
	t.put(tabProjects, &p)
	for _, r := range all(scan(t.reader, tabReservations, "name", key(name))) {
		switch c.Grant.Kind {
		case model.GrantProjectShare:
			t.revokeOfCluster(model.AccessChange{Grant: model.Grant{Kind: model.GrantShare, Object: r.ID, Item: c.Grant.Object}})
		case model.GrantProjectReach:
			current, _ := t.reservation(r.ID) // to save one may settle another
			t.saveNarrowed(current, clone(current))
		}
	}
	return found
}

func narrowProjectRow(p *model.Project, c model.AccessChange) (found string) {
	switch g := c.Grant; g.Kind {
	case model.GrantProject:
		if p.Suspended == "" && c.Suspended != "" {
			p.Suspended = c.Suspended
			return "it was suspended (" + c.Suspended + ")"
		}
	case model.GrantProjectReach:
		return narrowReach(&p.Reach, &p.ReachFrom, g.Object, c.Left.Rules)
	case model.GrantProjectShare:
		if left, had := without(p.Shares, func(name string) bool { return name == g.Object }); had {
			p.Shares = left
			return "the share " + g.Object + " was taken away"
		}
	case model.GrantGroupRule:
		return lowerGroupRule(p, g.Object, c.Left.Role)
	}
	return ""
}

func lowerGroupRule(p *model.Project, group string, role api.ProjectRole) (found string) {
	if had := roleOfGroup(p, group); had == "" || role.Includes(had) {
		return ""
	}
	p.Groups, _ = without(p.Groups, func(rule api.GroupRule) bool { return rule.Group == group })
	if role != "" {
		p.Groups = append(p.Groups, api.GroupRule{Group: group, Role: role})
	}
	return "the role of the group " + group + " was lowered to " + cmp.Or(string(role), "none")
}

// narrowReach leaves of the firewall rules of one direction what limit allows, too.
func narrowReach(reach, reachFrom *[]string, direction string, limit []string) (found string) {
	rules := reach
	if direction == model.Inbound {
		rules = reachFrom
	}
	if rulesWithin(*rules, limit) {
		return ""
	}
	var open *api.Perimeter
	both, _ := open.Narrow(*rules, nil).Narrow(limit, nil).Texts()
	*rules = slices.Clip(both[:min(len(both), api.RulesMax)])
	return direction + " was limited to " + strings.Join(limit, ", ")
}
