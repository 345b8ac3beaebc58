package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// AccessRevoke repeats revocations that a restore has undone. It gives no access and deletes no data. A revocation
// that holds already does nothing, and none is refused.
type AccessRevoke struct {
	Revocations []model.Revocation `json:",omitempty"`
	// Checked says that the audit trails of all living hosts have been read.
	Checked bool `json:",omitempty"`
}

var _ = register[AccessRevoke](TypeAccessRevoke)

// repeatedListMax bounds the events of one AccessRevoke, and the list of a recovery.
const repeatedListMax = 200

func (c AccessRevoke) apply(t *tx) error {
	var repeated []api.Difference
	for _, r := range c.Revocations {
		if d := t.repeatRevocation(r); d.Found != "" && len(repeated) < repeatedListMax {
			repeated = append(repeated, d)
			t.emit("", "", event.RevocationRepeated{Object: string(d.Kind), Name: d.Name, Found: api.Stored(d.Found), Action: api.Stored(d.Action)})
		}
	}
	lost := t.state.lostAccess()
	lost.Unchecked = lost.Unchecked && !c.Checked
	for _, d := range repeated {
		if t.inRecovery() && len(lost.Repeated) < repeatedListMax && !slices.Contains(lost.Repeated, d) {
			lost.Repeated = append(slices.Clip(lost.Repeated), d)
		}
	}
	t.state.LostAccess = &lost
	return nil
}

// UnmetRevocations returns those of some revocations that would change the state, if they were repeated in order.
func (v *View) UnmetRevocations(revocations []model.Revocation) (unmet []model.Revocation) {
	trial := &tx{reader: reader{v.db.next()}, ruleSet: v.rules(), index: v.Index() + 1, now: v.Clock(), state: v.st, eventsMax: model.EventsMax}
	for _, r := range revocations {
		if trial.repeatRevocation(r).Found != "" {
			unmet = append(unmet, r)
		}
	}
	return unmet
}

// repeatRevocation takes one grant away, and says what it has done. Found is empty if there was nothing to do.
func (t *tx) repeatRevocation(r model.Revocation) api.Difference {
	switch g := r.Change.Grant; g.Kind {
	case model.GrantToken:
		return t.revokeToken(g.Object)
	case model.GrantSession:
		return t.revokeSession(g.Object)
	case model.GrantLink:
		return t.revokeLink(g)
	case model.GrantHome:
		return t.repeatVolumeOwner(r.Change)
	case model.GrantMount:
		return t.repeatEviction(g)
	case model.GrantCourse:
		return t.repeatCourseOwners(g.Object, r.Change.Owners)
	case model.GrantHost:
		return t.expelHost(r.Change.Host)
	case model.GrantPeer:
		return t.repeatPeerBar(r.Change.PeerBar)
	case model.GrantNewPeers:
		return t.repeatBarOfNewPeers(r.Change.BarNewPeers)
	case model.GrantSnapshotKey:
		return t.replaceSnapshotKey(r.Change.SnapshotKey)
	case model.GrantLogin:
		return t.repeatRemoval(g.Object, r.Time)
	case model.GrantRoles:
		return t.repeatLapse(g.Object, r.Time)
	case model.GrantOperator, model.GrantGroup, model.GrantMail, model.GrantProfileKey:
		return t.revokeOfPerson(g)
	case model.GrantProject, model.GrantMember, model.GrantGroupRule, model.GrantInvitation, model.GrantProjectShare, model.GrantProjectReach:
		return t.revokeOfProject(r)
	}
	return t.revokeOfCluster(r.Change)
}

func repetition(kind, project, name, found string) api.Difference {
	return api.Difference{Kind: kind, Project: project, Name: name, Found: clip(found), Action: "vcn has repeated this"}
}

// without returns a copy of a list without some elements, and whether it had any of them.
func without[T any](list []T, drop func(T) bool) ([]T, bool) {
	var left []T
	for _, e := range list {
		if !drop(e) {
			left = append(left, e)
		}
	}
	return left, len(left) < len(list)
}

func (t *tx) revokeToken(id string) (none api.Difference) {
	k, ok := first(t.reader, tabTokens, "id", key(id))
	if !ok {
		return none
	}
	t.del(tabTokens, k)
	return repetition("token", k.Project, k.ID, "it was revoked")
}

func (t *tx) revokeSession(id string) (none api.Difference) {
	s, ok := first(t.reader, tabSessions, "id", key(id))
	if !ok {
		return none
	}
	t.del(tabSessions, s)
	p, _ := get(t.reader, tabPeople, key(s.Person))
	return repetition("person", "", p.Shown(), "a login was ended")
}

func (t *tx) revokeLink(g model.Grant) (none api.Difference) {
	l, _ := get(t.reader, tabLinks, key(g.Object, g.Account))
	if l.Code == "" || linkGrant(&l) != g {
		return none
	}
	t.put(tabLinks, &model.Link{Course: l.Course, Project: l.Project, Holder: l.Holder, Created: t.now})
	return repetition("link", l.Project, l.Account, "it was revoked or replaced")
}

// expelHost does not forget the host. That would give up the disks that the restored state has on it, which may
// have moved since.
func (t *tx) expelHost(h *model.Forgotten) (none api.Difference) {
	if h == nil || t.expelled(h.ID) {
		return none
	}
	lost := t.state.lostAccess()
	lost.Expelled = append(slices.Clip(lost.Expelled), *h)
	t.state.LostAccess = &lost
	t.state.HostsIndex = t.index
	d := repetition("host", "", h.Name, "it was forgotten")
	if _, err := t.host(h.ID); err == nil {
		d.Action = "vcn refuses the host; to give up its record and its disks, run vcnctl host forget " + h.Name
	}
	return d
}

func (t *tx) replaceSnapshotKey(publicKey string) (none api.Difference) {
	m, _ := get(t.reader, tabMeta, theOne)
	if m.SnapshotKey == publicKey || !publicKeyPattern.MatchString(publicKey) {
		return none
	}
	m.SnapshotKey, m.SnapshotKeyCA = publicKey, ""
	t.put(tabMeta, &m)
	return repetition("site", "", m.Name, fmt.Sprintf("snapshots were sealed to key %.16s", publicKey))
}

func (t *tx) revokeOfPerson(g model.Grant) (none api.Difference) {
	p, _ := get(t.reader, tabPeople, key(g.Object))
	if !slices.Contains(personGrants(&p), g) {
		return none
	}
	var found string
	switch g.Kind {
	case model.GrantOperator:
		p.Operator = false
		found = "the role operator was taken away"
	case model.GrantMail:
		p.MailVerified = false
		found = "the verified mail address was withdrawn"
	case model.GrantGroup:
		p.Groups, _ = without(p.Groups, func(group string) bool { return group == g.Item })
		found = "the group " + g.Item + " was taken away"
	case model.GrantProfileKey:
		p.Keys, _ = without(p.Keys, func(k string) bool { return sshKeyDigest(k) == g.Item })
		found = "an ssh key was removed from the profile"
	}
	t.putPerson(p)
	return repetition("person", "", p.Shown(), found)
}
