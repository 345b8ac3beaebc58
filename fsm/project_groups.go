package fsm

import (
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// groupsLife is how long groups count after a login, unless the site says otherwise. vcn cannot ask the
// provider between logins, and whoever has left never logs in again.
const groupsLife = 90 * 24 * time.Hour

// groupsDue returns when lapseGroups has work with a person. Groups without an end are due to get one.
func groupsDue(p *model.Person) time.Time {
	if p.GroupsUntil.IsZero() {
		return p.Created
	}
	return p.GroupsUntil
}

func personByLapse(p *model.Person) string {
	if len(p.Groups) == 0 {
		return ""
	}
	return key(groupsDue(p), p.ID)
}

func (v *View) groupsDeadline(due func(time.Time)) {
	for p := range scan[model.Person](v.reader, tabPeople, "due", "") {
		due(groupsDue(p))
		break
	}
}

// lapseGroups forgets the groups of people who have not logged in for too long. reconcileRoles ends what rested on them.
func (t *tx) lapseGroups() {
	if !t.has(groupExpiry) {
		return
	}
	for _, old := range all(upTo(scan[model.Person](t.reader, tabPeople, "due", ""), func(p *model.Person) bool { return !groupsDue(p).After(t.now) })) {
		p := *old
		if p.GroupsUntil.IsZero() {
			p.GroupsUntil = t.now.Add(groupsLife)
			t.putPerson(p)
			continue
		}
		for _, m := range t.RolesOf(p.ID) {
			if group := t.Standing(m.Project, p.ID).Group; group != "" {
				t.emitForProject(m.Project, event.MemberLapsed{Project: m.Project, Person: p.Shown(), Role: m.Role, Group: group})
			}
		}
		p.Groups, p.Operator, p.GroupsUntil = nil, false, time.Time{}
		if p.RolesUntil.After(t.now.Add(api.LapseNotice)) { // a warning was of the groups alone
			p.LapseWarned = false
		}
		t.putPerson(p)
	}
}
