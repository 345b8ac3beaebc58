package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Rows give grants. What a command has done to access is the difference between the grants of its rows before and
// after it, so no command can forget to say so.

// RevokesAccess reports whether the command has taken any access away.
func (a Applied) RevokesAccess() bool {
	return slices.ContainsFunc(a.AccessChanges(), func(c model.AccessChange) bool { return c.Narrows })
}

// RepeatsLostChanges reports whether the command only brings back what was decided before a restore. It is then no
// newer word on any grant. Nor is a new log format, which a state from before an upgrade gets once more.
func (a Applied) RepeatsLostChanges() bool {
	return slices.Contains([]Type{TypeAccessRevoke, TypeRecoveryMerge, TypeFormatRaise}, a.Type)
}

// AccessChanges returns the grants that the command has given, changed or taken away.
func (a Applied) AccessChanges() (changes []model.AccessChange) {
	for _, row := range a.Rows() {
		if name, ok := row.After.(*projectName); ok && a.Type == TypeProjectRemove {
			project := model.Grant{Kind: model.GrantProject, Project: name.Name}
			changes = append(changes, model.AccessChange{Grant: project, Narrows: true, Removed: true})
		}
		changes = append(changes, row.accessChanges(a.Time)...)
	}
	return changes
}

// accessChanges leaves out new rows whose ids are never used again: no earlier revocation can be about them.
func (c RowChange) accessChanges(now time.Time) []model.AccessChange {
	switch row := cmp.Or(c.Before, c.After).(type) {
	case *model.Token:
		return revokedIf(c.After == nil && row.Expires.After(now), model.Grant{Kind: model.GrantToken, Object: row.ID})
	case *model.Session:
		return revokedIf(c.After == nil && row.Expires.After(now), model.Grant{Kind: model.GrantSession, Object: row.ID})
	case *model.Invitation:
		_, after := beforeAndAfter[model.Invitation](c)
		return revokedIf(!slices.Equal(row.Hash, after.Hash) && row.Expires.After(now), invitationGrant(row))
	case *model.Link:
		_, after := beforeAndAfter[model.Link](c)
		return revokedIf(row.Code != "" && row.Code != after.Code, linkGrant(row))
	case *model.Member:
		before, after := beforeAndAfter[model.Member](c)
		return roleChange(model.Grant{Kind: model.GrantMember, Project: row.Project, Object: row.Person}, before.Role, after.Role)
	case *model.Person:
		return PersonAccessChanges(beforeAndAfter[model.Person](c))
	case *model.PersonBar:
		return []model.AccessChange{{Grant: model.Grant{Kind: model.GrantLogin, Object: row.Person}, Narrows: c.After != nil}}
	case *model.Project:
		before, after := beforeAndAfter[model.Project](c)
		if c.After == nil { // a removal lifts no restriction
			after = &model.Project{Name: row.Name, Suspended: row.Suspended, Reach: row.Reach, ReachFrom: row.ReachFrom}
		}
		return ProjectAccessChanges(before, after)
	case *model.Reservation:
		if c.Before != nil && c.After != nil {
			before, after := beforeAndAfter[model.Reservation](c)
			changes := ClusterAccessChanges(before, after)
			if row.Course() == row.ID {
				changes = append(changes, CourseOwnerChanges(row.ID, before.Owners(), after.Owners())...)
			}
			return changes
		}
	case *model.Series:
		if c.Before != nil && c.After != nil {
			before, after := beforeAndAfter[model.Series](c)
			return CourseOwnerChanges(row.ID, before.Owners(), after.Owners())
		}
	case *model.DataVolume:
		if c.After != nil {
			return volumeAccessChanges(beforeAndAfter[model.DataVolume](c))
		}
	case *model.Forgotten:
		return []model.AccessChange{{Grant: model.Grant{Kind: model.GrantHost, Object: row.ID}, Narrows: true, Host: row}}
	case *model.PeerBar:
		bar, barred := c.After.(*model.PeerBar)
		return []model.AccessChange{{Grant: model.Grant{Kind: model.GrantPeer, Object: row.Host}, Narrows: barred, PeerBar: bar}}
	case *Meta:
		return siteAccessChanges(beforeAndAfter[Meta](c))
	}
	return nil
}

func siteAccessChanges(before, after *Meta) (changes []model.AccessChange) {
	if before.SnapshotKey != after.SnapshotKey {
		changes = append(changes, model.AccessChange{Grant: model.Grant{Kind: model.GrantSnapshotKey}, Narrows: true, SnapshotKey: after.SnapshotKey})
	}
	if bars := after.Policy.BarNewPeers; bars != before.Policy.BarNewPeers {
		changes = append(changes, model.AccessChange{Grant: model.Grant{Kind: model.GrantNewPeers}, Narrows: bars, BarNewPeers: bars})
	}
	return changes
}

// beforeAndAfter returns both rows of a change. An absent row is a zero one.
func beforeAndAfter[T any](c RowChange) (before, after *T) {
	before, _ = c.Before.(*T)
	after, _ = c.After.(*T)
	return cmp.Or(before, new(T)), cmp.Or(after, new(T))
}

// PersonAccessChanges compares two versions of a person.
func PersonAccessChanges(before, after *model.Person) []model.AccessChange {
	changes := grantChanges(personGrants(before), personGrants(after))
	if erased := after.ID == ""; !erased && before.HasLapsed() != after.HasLapsed() {
		changes = append(changes, model.AccessChange{Grant: model.Grant{Kind: model.GrantRoles, Object: after.ID}, Narrows: after.HasLapsed()})
	}
	return changes
}

func personGrants(p *model.Person) (grants []model.Grant) {
	add := func(kind model.GrantKind, item string) {
		grants = append(grants, model.Grant{Kind: kind, Object: p.ID, Item: item})
	}
	if p.Operator {
		add(model.GrantOperator, "")
	}
	if p.MailVerified {
		add(model.GrantMail, grantDigest(p.Mail))
	}
	for _, group := range p.Groups {
		add(model.GrantGroup, group)
	}
	for _, k := range p.Keys {
		add(model.GrantProfileKey, sshKeyDigest(k))
	}
	return grants
}

// ProjectAccessChanges compares two versions of a project. before is zero if the project had no row.
func ProjectAccessChanges(before, after *model.Project) []model.AccessChange {
	grant := func(kind model.GrantKind, object string) model.Grant {
		return model.Grant{Kind: kind, Project: after.Name, Object: object}
	}
	shares := func(p *model.Project) (grants []model.Grant) {
		for _, name := range p.Shares {
			grants = append(grants, grant(model.GrantProjectShare, name))
		}
		return grants
	}
	changes := slices.Concat(
		grantChanges(shares(before), shares(after)),
		reachChange(grant(model.GrantProjectReach, model.Outbound), before.Reach, after.Reach),
		reachChange(grant(model.GrantProjectReach, model.Inbound), before.ReachFrom, after.ReachFrom),
	)
	if before.Suspended != after.Suspended {
		changes = append(changes, model.AccessChange{Grant: grant(model.GrantProject, ""), Narrows: after.Suspended != "", Suspended: after.Suspended})
	}
	seen := map[string]bool{}
	for _, rule := range slices.Concat(before.Groups, after.Groups) {
		if group := rule.Group; !seen[group] {
			seen[group] = true
			changes = append(changes, roleChange(grant(model.GrantGroupRule, group), roleOfGroup(before, group), roleOfGroup(after, group))...)
		}
	}
	return changes
}

func roleOfGroup(p *model.Project, group string) api.ProjectRole {
	rule, _ := p.RuleFor(&model.Person{Groups: []string{group}})
	return rule.Role
}

// ClusterAccessChanges compares two versions of a reservation.
func ClusterAccessChanges(before, after *model.Reservation) []model.AccessChange {
	grant := func(kind model.GrantKind, item string) model.Grant {
		return model.Grant{Kind: kind, Object: after.ID, Item: item}
	}
	changes := slices.Concat(
		grantChanges(clusterGrants(before), clusterGrants(after)),
		grantChanges(accountGrants(before, after), accountGrants(after, before)),
		reachChange(grant(model.GrantReach, model.Outbound), before.Spec.Reach, after.Spec.Reach),
		reachChange(grant(model.GrantReach, model.Inbound), before.Spec.ReachFrom, after.Spec.ReachFrom),
	)
	if had, has := before.Access, after.Access; had != has {
		narrows := has.Weekly < had.Weekly || has.After < had.After
		changes = append(changes, model.AccessChange{Grant: grant(model.GrantOpening, ""), Narrows: narrows, Left: model.Extent{Opening: has}})
	}
	return changes
}

func clusterGrants(r *model.Reservation) (grants []model.Grant) {
	if r.Spec.AllMembers {
		grants = append(grants, model.Grant{Kind: model.GrantAllMembers, Object: r.ID})
	}
	for _, ports := range r.Spec.Expose {
		grants = append(grants, model.Grant{Kind: model.GrantPort, Object: r.ID, Item: ports})
	}
	for _, m := range r.Spec.Shares {
		grants = append(grants, model.Grant{Kind: model.GrantShare, Object: r.ID, Item: m.Name})
	}
	for _, k := range r.Codes {
		grants = append(grants, codeGrant(r, k))
	}
	return grants
}

// accountGrants returns the grants of r's accounts. To save time, it leaves out those that are the same in other.
func accountGrants(r, other *model.Reservation) (grants []model.Grant) {
	if SameAccounts(r.Spec.Users, other.Spec.Users) {
		return nil
	}
	others := make(map[string]*api.User, len(other.Spec.Users))
	for i, u := range other.Spec.Users {
		others[u.Name] = &other.Spec.Users[i]
	}
	for i := range r.Spec.Users {
		u := &r.Spec.Users[i]
		if same := others[u.Name]; same == nil || !u.Equal(same) {
			grants = append(grants, userGrants(r, u)...)
		}
	}
	return grants
}

func userGrants(r *model.Reservation, u *api.User) (grants []model.Grant) {
	add := func(kind model.GrantKind, item string) {
		grants = append(grants, model.Grant{Kind: kind, Object: r.ID, Account: u.Name, Item: item})
	}
	add(model.GrantAccount, "")
	for _, holder := range []string{u.Member, u.Person.Mail} {
		if holder != "" {
			add(model.GrantHolder, grantDigest(r.ID+holder))
		}
	}
	if u.Admin {
		add(model.GrantSudo, "")
	}
	for _, k := range u.Keys {
		add(model.GrantKey, sshKeyDigest(k))
	}
	return grants
}

func codeGrant(r *model.Reservation, k model.Code) model.Grant {
	return model.Grant{Kind: model.GrantCode, Object: r.ID, Account: k.Account, Item: grantDigest(string(k.Hash))}
}

func linkGrant(l *model.Link) model.Grant {
	return model.Grant{Kind: model.GrantLink, Object: l.Course, Account: l.Account, Item: grantDigest(l.Code)}
}

func invitationGrant(i *model.Invitation) model.Grant {
	return model.Grant{Kind: model.GrantInvitation, Project: i.Project, Object: i.Name, Item: grantDigest(string(i.Hash))}
}

// grantDigest identifies a secret or a piece of personal data, and does not show it.
func grantDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

func sshKeyDigest(line string) string { return grantDigest(api.KeyWithoutComment(line)) }

func revokedIf(revoked bool, g model.Grant) []model.AccessChange {
	if !revoked {
		return nil
	}
	return []model.AccessChange{{Grant: g, Narrows: true}}
}

// grantChanges returns the grants that only one of two lists has.
func grantChanges(before, after []model.Grant) (changes []model.AccessChange) {
	addMissing := func(grants, others []model.Grant, narrows bool) {
		shared := make(map[model.Grant]bool, len(others))
		for _, g := range others {
			shared[g] = true
		}
		for _, g := range grants {
			if !shared[g] {
				changes = append(changes, model.AccessChange{Grant: g, Narrows: narrows})
			}
		}
	}
	addMissing(before, after, true)
	addMissing(after, before, false)
	return changes
}

func roleChange(g model.Grant, before, after api.ProjectRole) []model.AccessChange {
	if before == after {
		return nil
	}
	return []model.AccessChange{{Grant: g, Narrows: !after.Includes(before), Left: model.Extent{Role: after}}}
}

func reachChange(g model.Grant, before, after []string) []model.AccessChange {
	if slices.Equal(before, after) {
		return nil
	}
	return []model.AccessChange{{Grant: g, Narrows: !rulesWithin(before, after), Left: model.Extent{Rules: after}}}
}

// rulesWithin reports whether limit allows all that some firewall rules allow. An empty list allows everything.
func rulesWithin(rules, limit []string) bool {
	if len(rules) == 0 {
		rules = []string{api.ReachAll}
	}
	var open *api.Perimeter
	return len(open.Narrow(limit, nil).Widened(rules, nil)) == 0
}
