package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// A reservation takes its list of people with it after ClosedLife. This file erases what outlives it, after PeopleLife:
// the records of homes, events, invitations, and people without a role. docs/reference/security.md lists all places.

// personReview says when a person is erased, unless they have a role, a session or a token then.
type personReview struct {
	Person string
	At     time.Time
}

const tabReviews table[personReview] = "personreviews"

var _ = registerTable(tabReviews, schema[personReview]{
	place: 36, since: 7, restless: true,
	id:      func(r *personReview) string { return key(r.Person) },
	indexes: []index[personReview]{{"due", func(r *personReview) string { return key(r.At, r.Person) }}},
})

// erasureAfter returns when data is erased that was last needed at a time. It is a midnight, so that erasing takes
// one log entry a day at most.
func erasureAfter(needed time.Time) time.Time {
	return needed.Add(model.PeopleLife).Truncate(24 * time.Hour).UTC()
}

// beginErasure starts the time of the people and homes that older log formats have recorded.
func (t *tx) beginErasure() {
	for p := range scan(t.reader, tabPeople, "id", "") {
		t.keepPerson(p.ID)
	}
	for _, v := range list(scan(t.reader, tabDataVolumes, "id", "")) {
		if len(v.Homes) > 0 {
			v.Homes = t.withErasure(slices.Clone(v.Homes))
			t.putData(v)
		}
	}
}

// withErasure gives a time to each home that has a person and no such time yet.
func (t *tx) withErasure(homes []api.Home) []api.Home {
	for i, h := range homes {
		if t.has(personalDataErasure) && h.Person != (api.Identity{}) && h.PersonUntil.IsZero() {
			homes[i].PersonUntil = erasureAfter(t.now)
		}
	}
	return homes
}

// nextErasure returns when the next person of a volume's homes is erased; zero if it has none.
func nextErasure(v *model.DataVolume) (at time.Time) {
	for i := range v.Homes {
		if until := v.Homes[i].PersonUntil; !until.IsZero() && (at.IsZero() || until.Before(at)) {
			at = until
		}
	}
	return at
}

func dataVolumeByErasure(v *model.DataVolume) string {
	if at := nextErasure(v); !at.IsZero() {
		return key(at, v.ID)
	}
	return ""
}

// reconcileReviews runs after each command. A person's time begins anew with a login, and when a role of theirs changes.
func (t *tx) reconcileReviews() {
	if !t.has(personalDataErasure) {
		return
	}
	for _, w := range t.writes {
		if s, ok := w.row.(*model.Session); ok {
			t.keepPerson(s.Person)
		} else if m, ok := w.old.(*model.Member); ok {
			t.keepPerson(m.Person)
		}
	}
}

func (t *tx) keepPerson(id string) { t.put(tabReviews, &personReview{id, erasureAfter(t.now)}) }

// erasureDeadlines tells when something is to be erased next.
func (v *View) erasureDeadlines(tell func(time.Time)) {
	tellFirst(scan(v.reader, tabEvents, "id", ""), eventErasure, tell)
	tellFirst(scan(v.reader, tabInvitations, "due", ""), invitationErasure, tell)
	tellFirst(scan(v.reader, tabDataVolumes, "erasure", ""), nextErasure, tell)
	tellFirst(scan(v.reader, tabReviews, "due", ""), reviewTime, tell)
}

func eventErasure(e *model.Event) time.Time           { return erasureAfter(e.Time) }
func invitationErasure(i *model.Invitation) time.Time { return erasureAfter(i.Expires) }
func reviewTime(r *personReview) time.Time            { return r.At }

func tellFirst[T any](rows func(func(*T) bool), at func(*T) time.Time, tell func(time.Time)) {
	rows(func(row *T) bool { tell(at(row)); return false })
}

// dueRows returns the rows whose time has come, of an index that is ordered by that time.
func dueRows[T any](t *tx, tab table[T], ix string, at func(*T) time.Time) []*T {
	return all(upTo(scan(t.reader, tab, ix, ""), func(row *T) bool { return !at(row).After(t.now) }))
}

// erasePeople erases what is due.
func (t *tx) erasePeople() {
	if !t.has(personalDataErasure) {
		return
	}
	for _, e := range dueRows(t, tabEvents, "id", eventErasure) {
		t.del(tabEvents, e)
		t.state.Events--
	}
	for _, i := range dueRows(t, tabInvitations, "due", invitationErasure) {
		t.del(tabInvitations, i)
	}
	for _, old := range dueRows(t, tabDataVolumes, "erasure", nextErasure) {
		v := *old
		v.Homes = slices.Clone(v.Homes)
		for i, h := range v.Homes {
			if !h.PersonUntil.IsZero() && !h.PersonUntil.After(t.now) {
				v.Homes[i] = api.Home{Account: h.Account, Admin: h.Admin, Member: h.Member, Keys: h.Keys, Erased: true}
			}
		}
		t.putData(v)
	}
	for _, r := range dueRows(t, tabReviews, "due", reviewTime) {
		t.del(tabReviews, r)
		if p, ok := first(t.reader, tabPeople, "id", key(r.Person)); ok && (t.hasRole(p) || t.hasCredentials(p)) {
			t.keepPerson(p.ID)
		} else if ok {
			t.erasePerson(p)
		}
	}
}

func (t *tx) hasRole(p *model.Person) bool { return len(t.StandingsOf(p.ID)) > 0 }

func (t *tx) hasCredentials(p *model.Person) bool {
	return len(t.TokensBy(p.ID)) > 0 ||
		slices.ContainsFunc(all(scan(t.reader, tabSessions, "person", key(p.ID))), func(s *model.Session) bool { return s.Expires.After(t.now) })
}

func (t *tx) erasePerson(p *model.Person) {
	t.endSessions(p.ID)
	t.del(tabPeople, p)
}
