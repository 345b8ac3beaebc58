package fsm

import (
	"crypto/sha256"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// With Policy.LapseAfter all roles lapse as groups do: a login sets a deadline in the person's row.
//
//	login ──▶ RolesUntil ──api.LapseNotice before──▶ LapseWarned ──▶ Lapsed ──login──▶ the roles count again
//
// The rows of members stay, and give no role meanwhile. So a file of the project that is applied each night undoes
// nothing, and somebody who can still log in needs no manager to come back.

// The kinds of the events that a person is mailed.
const (
	EventRolesLapsing = "person.lapsing"
	EventRolesLapsed  = "person.lapsed"
)

// lapseDue returns when lapseRoles has work with a person who has RolesUntil.
func lapseDue(p *model.Person) time.Time {
	if p.LapseWarned {
		return p.RolesUntil
	}
	return p.NextLapse().Add(-api.LapseNotice)
}

func personByRolesLapse(p *model.Person) string {
	if p.RolesUntil.IsZero() {
		return ""
	}
	return key(lapseDue(p), p.ID)
}

// noteLogin is called when a login has got its session. A session that another one confirms is no login.
func (t *tx) noteLogin(person string) {
	if !t.has(lastLogins) {
		return
	}
	p, _ := get(t.reader, tabPeople, key(person))
	p.LastLogin, p.Lapsed = t.now, time.Time{}
	t.restartLapse(p)
}

// restartLapse saves a person with all of the policy's time ahead. Roles count at least as long as a session lasts.
func (t *tx) restartLapse(p model.Person) {
	p.RolesUntil, p.LapseWarned = time.Time{}, false
	if m, _ := get(t.reader, tabMeta, theOne); t.canLapse(m.Policy, &p) && !p.HasLapsed() {
		until := t.now.Add(m.Policy.LapseAfter)
		for _, s := range t.SessionsOf(p.ID) {
			until = later(until, s.Expires)
		}
		p.RolesUntil = ownHourAfter(p.ID, until)
	}
	t.putPerson(p)
}

// canLapse reports whether a policy lets a person's roles lapse. An invited person cannot log in again without a
// manager's help, and is therefore left out by default.
func (t *tx) canLapse(policy Policy, p *model.Person) bool {
	if policy.LapseAfter == 0 {
		return false
	}
	return p.Issuer != api.IssuerInvited || policy.LapseOfInvited || !t.has(ProviderLapses)
}

// ownHourAfter rounds a time up to the hour of the day that a person's id picks. So lapses take few log entries, and
// the mails after a new policy do not all go out at once.
func ownHourAfter(person string, at time.Time) time.Time {
	const day = 24 * time.Hour
	hour := time.Duration(sha256.Sum256([]byte(person))[0]%24) * time.Hour
	return at.Add(-hour).Truncate(day).Add(day + hour).UTC()
}

// restartLapses runs after a change of the policy for lapses. Roles that have lapsed still wait for a login.
func (t *tx) restartLapses() {
	for _, p := range list(scan(t.reader, tabPeople, "id", "")) {
		if !p.HasLapsed() {
			t.restartLapse(p)
		}
	}
}

// postponeLapses leaves out the time since from, in which nobody could log in, or of which the logins are lost.
func (t *tx) postponeLapses(from time.Time) {
	for _, p := range list(scan(t.reader, tabPeople, "lapse", "")) {
		p.RolesUntil = p.RolesUntil.Add(t.now.Sub(from))
		t.putPerson(p)
	}
}

// lapseRoles warns the people who have not logged in for long, and later lets their roles lapse.
func (t *tx) lapseRoles() {
	for _, p := range dueRows(t, tabPeople, "lapse", lapseDue) {
		if p.LapseWarned {
			t.announceLapse(p)
			t.lapse(*p)
		} else {
			t.warnOfLapse(*p)
		}
	}
}

// warnOfLapse leaves the whole notice also after a warning that comes late.
func (t *tx) warnOfLapse(p model.Person) {
	p.LapseWarned, p.RolesUntil = true, later(p.RolesUntil, t.now.Add(api.LapseNotice).Truncate(time.Hour))
	t.putPerson(p)
	atStake := func(s ProjectStanding) bool { return s.Group != "" || p.NextLapse().Equal(p.RolesUntil) }
	if p.Operator || slices.ContainsFunc(t.StandingsOf(p.ID), atStake) {
		t.emitForPerson(p.ID, event.RolesLapsing{Person: p.Shown(), At: p.NextLapse()})
	}
}

func (t *tx) announceLapse(p *model.Person) {
	roles := t.RolesOf(p.ID)
	if len(roles) == 0 && !p.Operator {
		return
	}
	for _, m := range roles {
		t.emitForProject(m.Project, event.MemberLapsed{Project: m.Project, Person: p.Shown(), Role: m.Role})
	}
	t.tellOfBookings(p, event.OwnerLeft{Lapsed: true})
	t.emitForPerson(p.ID, event.RolesLapsed{Person: p.Shown()})
}

// lapse lets a person's roles rest. reconcileRoles and the leader end what rested on them.
func (t *tx) lapse(p model.Person) {
	p.Groups, p.Operator, p.GroupsUntil = nil, false, time.Time{}
	p.Lapsed, p.RolesUntil, p.LapseWarned = t.now, time.Time{}, false
	t.putPerson(p)
}

// repeatLapse lets roles lapse again that a lost entry has let lapse at a time, unless the person has logged in since.
func (t *tx) repeatLapse(person string, at time.Time) (none api.Difference) {
	p, known := get(t.reader, tabPeople, key(person))
	if !known || p.HasLapsed() || p.LastLogin.After(at) {
		return none
	}
	t.lapse(p)
	return repetition("person", "", p.Shown(), "the roles had lapsed")
}

// hasLapsedRoles reports whether the command has let somebody's roles lapse.
func (t *tx) hasLapsedRoles() bool {
	return slices.ContainsFunc(t.writes, func(w write) bool {
		p, ok := w.row.(*model.Person)
		return ok && p.Lapsed.Equal(t.now)
	})
}
