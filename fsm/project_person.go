package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"vcn/fsm/model"
	"vcn/internal/caller"
)

// GroupsMax bounds the groups of one person.
const GroupsMax = 1000

const tabPeople table[model.Person] = "people"

var _ = registerTable(tabPeople, schema[model.Person]{
	place: 21, since: 6,
	id: func(p *model.Person) string { return key(p.ID) },
	indexes: []index[model.Person]{{"account", func(p *model.Person) string {
		if p.Account == "" {
			return ""
		}
		return key(p.Account)
	}}, {"due", personByLapse}, {"lapse", personByRolesLapse}},
	checks: []func(*View) error{(*View).checkConfined},
})

// PersonID returns the id of a person. It is known before the person's first login.
func PersonID(issuer, subject string) string {
	sum := sha256.Sum256([]byte(issuer + "\x00" + subject))
	return caller.PersonPrefix + hex.EncodeToString(sum[:16])
}

// Person returns a person by id.
func (v *View) Person(id string) (model.Person, bool) {
	if p, ok := first[model.Person](v.reader, tabPeople, "id", key(id)); ok {
		return *p, true
	}
	return model.Person{}, false
}

// personOf returns a copy of a person's row, or a new row.
func (t *tx) personOf(issuer, subject string) model.Person {
	id := PersonID(issuer, subject)
	if p, ok := first[model.Person](t.reader, tabPeople, "id", key(id)); ok {
		return *p
	}
	return model.Person{ID: id, Issuer: issuer, Subject: subject, Created: t.now}
}

// putPerson is how a login, an invitation and a profile write a person.
func (t *tx) putPerson(p model.Person) { t.put(tabPeople, &p) }

// mayJoin refuses a role for a removed person, and one outside the one project that a person can be in.
func (r reader) mayJoin(person, project string) error {
	if _, barred := r.PersonBar(person); barred {
		return fmt.Errorf("%s: %w", new(r.personOrID(person)).Shown(), ErrRemoved)
	}
	if p, ok := first[model.Person](r, tabPeople, "id", key(person)); ok && p.Only != "" && p.Only != project {
		return fmt.Errorf("%s cannot join project %s: %w", p.Subject, project, ErrElsewhere)
	}
	return nil
}

func (v *View) checkConfined() error {
	for m := range scan[model.Member](v.reader, tabMembers, "id", "") {
		if err := v.mayJoin(m.Person, m.Project); err != nil {
			return err
		}
	}
	return nil
}
