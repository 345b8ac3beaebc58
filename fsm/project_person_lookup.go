package fsm

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// This file finds what a person has at the site.

// AllPeople returns, by id, everybody who has logged in, was added to a project, or was removed. Those without a
// record of their own have no time Created.
func (v *View) AllPeople() []model.Person {
	people := list(v.EachPerson())
	listed := make(map[string]bool, len(people))
	for i := range people {
		listed[people[i].ID] = true
	}
	add := func(id string) {
		if !listed[id] {
			people, listed[id] = append(people, v.personOrID(id)), true
		}
	}
	for m := range scan(v.reader, tabMembers, "id", "") {
		add(m.Person)
	}
	for _, bar := range v.PersonBars() {
		add(bar.Person)
	}
	slices.SortFunc(people, func(a, b model.Person) int { return strings.Compare(a.ID, b.ID) })
	return people
}

// personOrID returns the record of a person. Without one it returns the id, with the subject if a member's row has it.
func (r reader) personOrID(id string) model.Person {
	if p, known := get(r, tabPeople, key(id)); known {
		return p
	}
	for m := range scan(r, tabMembers, "person", key(id)) {
		return model.Person{ID: id, Issuer: m.Issuer, Subject: m.Subject}
	}
	return model.Person{ID: id}
}

// ProjectStanding is a standing with its project.
type ProjectStanding struct {
	Project string
	Standing
}

// StandingsOf returns what a person is in each of their projects, by project. Lapsed roles are among them.
func (r reader) StandingsOf(person string) (standings []ProjectStanding) {
	roles := r.RolesOf(person)
	if len(roles) == 0 {
		roles = list(scan(r, tabMembers, "person", key(person)))
	}
	for _, m := range roles {
		standings = append(standings, ProjectStanding{m.Project, r.Standing(m.Project, person)})
	}
	return standings
}

// SessionsOf returns the sessions of a person, the oldest first. Some may have expired.
func (r reader) SessionsOf(person string) []model.Session {
	return list(scan(r, tabSessions, "person", key(person)))
}

// LastLogin returns when a person has last logged in; zero if that is unknown. For the logins at release 0.5 and
// earlier it asks the sessions that are left.
func (v *View) LastLogin(p *model.Person) time.Time {
	last := p.LastLogin
	if last.IsZero() {
		for _, s := range v.SessionsOf(p.ID) {
			last = s.Created
		}
	}
	return last
}

// TokensBy returns the tokens that a person has made, also as an operator. Some may have expired.
func (r reader) TokensBy(person string) (tokens []model.Token) {
	for k := range scan(r, tabTokens, "id", "") {
		if k.MadeBy(person) {
			tokens = append(tokens, *k)
		}
	}
	return tokens
}

// InvitationsOf returns the unused invitations that a person has made, and those that are for the person.
func (r reader) InvitationsOf(p *model.Person) (invitations []model.Invitation) {
	for i := range scan(r, tabInvitations, "id", "") {
		made := i.Maker == p.ID || i.Author == p.ID
		letsIn := !i.Provider && PersonID(api.IssuerInvited, i.Subject()) == p.ID
		if made || letsIn || p.HasAddress(i.Name) {
			invitations = append(invitations, *i)
		}
	}
	return invitations
}

// Booked is a cluster that is not over, or all such dates of a series. Its reservations are constants.
type Booked struct {
	Name  string
	Dates []*model.Reservation // the earliest first
}

// Next returns the first of the dates.
func (b Booked) Next() *model.Reservation { return b.Dates[0] }

// OwnerIDs returns the ids that own what a person books: their own, and those of the tokens that they have made.
func (r reader) OwnerIDs(person string) []string {
	owners := []string{person}
	for _, k := range r.TokensBy(person) {
		owners = append(owners, k.ID)
	}
	return owners
}

// BookedBy returns what a person has booked, also with a token of theirs, and the runs that need their account.
func (r reader) BookedBy(p *model.Person) []Booked {
	owners := r.OwnerIDs(p.ID)
	return r.BookedWhere(func(res *model.Reservation) bool {
		if res.Spec.Run != nil {
			if u, ok := res.Account(res.Spec.Run.User); ok && p.Holds(u) {
				return true
			}
		}
		return !res.OnDemand() && slices.Contains(owners, res.Owner)
	})
}

// BookedWhere groups the reservations that match and have not begun to end, by project and name.
func (r reader) BookedWhere(matches func(*model.Reservation) bool) (booked []Booked) {
	byCourse := map[string][]*model.Reservation{}
	for res := range scan(r, tabReservations, "name", "") {
		if res.TakesCodes() && matches(res) {
			byCourse[res.Course()] = append(byCourse[res.Course()], res)
		}
	}
	for _, course := range slices.Sorted(maps.Keys(byCourse)) {
		dates := byCourse[course]
		slices.SortStableFunc(dates, func(a, b *model.Reservation) int { return a.Start.Compare(b.Start) })
		series, _ := get(r, tabSeries, key(course))
		booked = append(booked, Booked{cmp.Or(series.Name, dates[0].Name), dates})
	}
	slices.SortStableFunc(booked, func(a, b Booked) int {
		return cmp.Or(strings.Compare(a.Next().Project, b.Next().Project), strings.Compare(a.Name, b.Name))
	})
	return booked
}

// OwnHomes returns the data volumes that are a person's homes, by project and name.
func (v *View) OwnHomes(person string) (homes []model.DataVolume) {
	for d := range scan(v.reader, tabDataVolumes, "name", "") {
		if d.Person == person {
			homes = append(homes, *d)
		}
	}
	return homes
}

// HoldsHomes reports whether a volume is a person's home, or has the home directories of some accounts. A snapshot is neither.
func (v *View) HoldsHomes(d *model.DataVolume) bool {
	if d.IsSnapshot() {
		return false
	}
	return d.Person != "" || d.Of != "" || len(v.Homes(*d)) > 0
}

// tellOfBookings emits left for each booking that stays without a person: those that their tokens have made, and the
// runs that need their account. reconcileLeavers does so for the bookings that the person owns.
//
// Unless the roles have only lapsed, it first cancels those of these runs that have not begun. That cannot wait for
// reconcileLeavers, because a removal from the site deletes the person's accounts at once.
func (t *tx) tellOfBookings(p *model.Person, left event.OwnerLeft) {
	for _, b := range t.BookedBy(p) {
		if t.has(leaversRuns) {
			if t.OwnershipOf(b.Next()).Owner == p.ID {
				continue
			}
			if !left.Lapsed && !t.inRecovery() {
				b.Dates = t.cancelRunsAs(p.Holds, b.Dates)
			}
		}
		if len(b.Dates) > 0 {
			r := b.Next()
			left.Name, left.Project, left.Series = b.Name, r.Project, r.Series != ""
			t.emit(r.ID, "", left)
		}
	}
}
