package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// PersonRemove takes all access from a person, and deletes no data. The provider may still vouch for the person, so
// a bar refuses their logins until PersonAdmit. A second removal ends the accounts that lists have made since.
type PersonRemove struct {
	Person string
	By     string `json:",omitempty"` // for people
}

// PersonAdmit lets a removed person log in again. It gives no role back.
type PersonAdmit struct {
	Person string
	By     string `json:",omitempty"` // for people
}

// Refusals around removed people.
var (
	ErrRemoved      = errors.New("an operator has removed this person from the site")
	ErrLastOperator = errors.New("no other operator, and no other operator's token, would be left")
)

const tabPersonBars table[model.PersonBar] = "personbars"

var _ = registerTable(tabPersonBars, schema[model.PersonBar]{
	place: 41, since: 8,
	id:     func(b *model.PersonBar) string { return key(b.Person) },
	checks: []func(*View) error{(*View).checkPersonBars},
})

var (
	_ = register[PersonRemove](TypePersonRemove)
	_ = register[PersonAdmit](TypePersonAdmit)
)

// PersonBar returns the bar of a removed person.
func (r reader) PersonBar(person string) (model.PersonBar, bool) {
	return get(r, tabPersonBars, key(person))
}

// PersonBars returns the bars of all removed people, by id.
func (v *View) PersonBars() []model.PersonBar { return list(scan(v.reader, tabPersonBars, "id", "")) }

// checkNotRemoved returns ErrRemoved for a removed person. name is how the error calls them.
func (r reader) checkNotRemoved(person, name string) error {
	if _, barred := r.PersonBar(person); barred {
		return fmt.Errorf("%s: %w", name, ErrRemoved)
	}
	return nil
}

func (c PersonRemove) apply(t *tx) error {
	if !validID(c.Person) {
		return invalid("person %.100q", c.Person)
	}
	hadOperator := t.hasOperator()
	p := t.personOrID(c.Person)
	t.removePerson(p, t.now, event.MemberLeftSite{By: actorOf(c.By)})
	if hadOperator && !t.hasOperator() {
		return ErrLastOperator
	}
	t.emitForPerson(p.ID, event.PersonRemoved{Person: p.Shown(), By: actorOf(c.By)})
	return nil
}

func (c PersonAdmit) apply(t *tx) error {
	bar, barred := t.PersonBar(c.Person)
	if !barred {
		return nil // repeated
	}
	t.del(tabPersonBars, &bar)
	p := t.personOrID(c.Person)
	t.emitForPerson(p.ID, event.PersonAdmitted{Person: p.Shown(), By: actorOf(c.By)})
	return nil
}

// Operators returns the people who are operators.
func (v *View) Operators() []model.Person {
	return slices.DeleteFunc(list(scan(v.reader, tabPeople, "id", "")), func(p model.Person) bool { return !p.Operator })
}

// hasOperator reports whether some person or valid token has all rights of an operator.
func (t *tx) hasOperator() bool {
	for k := range scan(t.reader, tabTokens, "id", "") {
		if k.Operates() && k.Expires.After(t.now) {
			return true
		}
	}
	for p := range scan(t.reader, tabPeople, "id", "") {
		if p.Operator {
			return true
		}
	}
	return false
}

// removePerson bars a person as of a time, and ends all that lets them in. It completes left for each project. The profile stays: its
// keys open nothing without a role, and show which other accounts still have them.
func (t *tx) removePerson(p model.Person, since time.Time, left event.MemberLeftSite) {
	if _, barred := t.PersonBar(p.ID); !barred {
		t.put(tabPersonBars, &model.PersonBar{Person: p.ID, Since: since})
	}
	t.tellOfBookings(&p, event.OwnerLeft{})
	for _, s := range t.StandingsOf(p.ID) {
		if s.Added.Role != "" {
			t.del(tabMembers, &s.Added)
		}
		left.Project, left.Person = s.Project, p.Shown()
		t.emitForProject(s.Project, left)
	}
	for _, k := range t.TokensBy(p.ID) {
		t.del(tabTokens, &k)
		t.emitForProject(k.Project, event.TokenVoided{Token: eventToken(&k)})
	}
	for _, i := range t.InvitationsOf(&p) {
		t.del(tabInvitations, &i)
		t.emitForProject(i.Project, event.InvitationVoided{Project: i.Project, Person: i.Name, Leaver: p.Shown()})
	}
	t.endSessions(p.ID)
	t.endAccounts(&p)
	if _, known := get(t.reader, tabPeople, key(p.ID)); known {
		p.Groups, p.Operator, p.GroupsUntil = nil, false, time.Time{}
		t.putPerson(p)
		t.keepPerson(p.ID)
	}
}

// endAccounts removes a person's accounts and one-time codes; reconcileLinks ends their links. It includes the
// reservations that are over, because openings and new dates take their accounts from those.
func (t *tx) endAccounts(p *model.Person) {
	isTheirs := func(k model.Code) bool { return p.HasAddress(k.Person.Mail) }
	for _, stored := range all(scan(t.reader, tabReservations, "id", "")) {
		if !slices.ContainsFunc(stored.Spec.Users, p.Holds) && !slices.ContainsFunc(stored.Codes, isTheirs) {
			continue
		}
		old, _ := t.reservation(stored.ID) // to save one may settle another
		r := clone(old)
		r.Spec.Users, _ = without(r.Spec.Users, p.Holds)
		r.Codes, _ = without(r.Codes, isTheirs)
		if r.Placed() && len(r.Spec.Users) < len(old.Spec.Users) {
			t.emit(r.ID, "", event.AccountsOfLeaverRemoved{Cluster: r.Name, Changes: accountChanges(old, r)})
		}
		t.saveNarrowed(old, r)
	}
}

// repeatRemoval removes a person again whom a lost entry has removed at a time.
func (t *tx) repeatRemoval(person string, at time.Time) (none api.Difference) {
	if _, barred := t.PersonBar(person); barred || !validID(person) {
		return none
	}
	p := t.personOrID(person)
	t.removePerson(p, at, event.MemberLeftSite{BeforeRestore: true})
	return repetition("person", "", p.Shown(), "the person was removed from the site")
}

// endMergedAccounts ends the accounts that a merge has brought back, from hosts that have not heard of a removal.
func (t *tx) endMergedAccounts() {
	for _, bar := range all(scan(t.reader, tabPersonBars, "id", "")) {
		if bar.Since.After(t.state.Gap.From) {
			t.endAccounts(new(t.personOrID(bar.Person)))
		}
	}
}

func (v *View) checkPersonBars() error {
	for _, bar := range v.PersonBars() {
		p := v.personOrID(bar.Person)
		if p.Operator || len(v.StandingsOf(p.ID)) > 0 {
			return fmt.Errorf("the removed person %s has a role", p.ID)
		}
		if len(v.TokensBy(p.ID))+len(v.SessionsOf(p.ID)) > 0 {
			return fmt.Errorf("the removed person %s has a token or a session", p.ID)
		}
	}
	return nil
}
