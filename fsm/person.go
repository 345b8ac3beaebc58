package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"
)

// GroupsMax bounds the groups of one person.
const GroupsMax = 1000

// Person is somebody who logs in. The issuer and the subject say who it is; names are only
// shown. A verified mail address opens the accounts that lists of people have made for it.
type Person struct {
	ID              string // PersonID
	Issuer, Subject string
	Name            string   `json:",omitempty"`
	Mail            string   `json:",omitempty"`
	MailVerified    bool     `json:",omitempty"`
	Groups          []string `json:",omitempty"` // as the provider said at the last login
	Operator        bool     `json:",omitempty"` // one of these groups made operators then
	// Only is the one project that the person can be in. It is set once a link of that project's
	// manager has let the person in: the manager may have kept the session, or set the keys.
	Only string `json:",omitempty"`
	// Account and Keys are the profile: the name of the person's account in clusters, and its ssh keys.
	Account string   `json:",omitempty"`
	Keys    []string `json:",omitempty"`
	Created time.Time
}

const tabPeople table[Person] = "people"

var _ = registerTable(tabPeople, schema[Person]{
	place: 21, since: 6,
	id: func(p *Person) string { return key(p.ID) },
	indexes: []index[Person]{{"account", func(p *Person) string {
		if p.Account == "" {
			return ""
		}
		return key(p.Account)
	}}},
	checks: []func(*View) error{(*View).checkConfined},
})

// PersonID returns the id of a person. It is known before the person's first login.
func PersonID(issuer, subject string) string {
	sum := sha256.Sum256([]byte(issuer + "\x00" + subject))
	return "p-" + hex.EncodeToString(sum[:16])
}

// Person returns a person by id.
func (v *View) Person(id string) (Person, bool) {
	if p, ok := first[Person](v.reader, tabPeople, "id", key(id)); ok {
		return *p, true
	}
	return Person{}, false
}

// Shown returns how people call a person.
func (p *Person) Shown() string { return cmp.Or(p.Name, p.Mail, p.Subject) }

// personOf returns a copy of a person's row, or a new row.
func (t *tx) personOf(issuer, subject string) Person {
	id := PersonID(issuer, subject)
	if p, ok := first[Person](t.reader, tabPeople, "id", key(id)); ok {
		return *p
	}
	return Person{ID: id, Issuer: issuer, Subject: subject, Created: t.now}
}

// putPerson is how a login, an invitation and a profile write a person.
func (t *tx) putPerson(p Person) { t.put(tabPeople, &p) }

// mayJoin refuses a role outside the one project that a person can be in.
func (r reader) mayJoin(person, project string) error {
	if p, ok := first[Person](r, tabPeople, "id", key(person)); ok && p.Only != "" && p.Only != project {
		return fmt.Errorf("%s cannot join project %s: %w", p.Subject, project, ErrElsewhere)
	}
	return nil
}

func (v *View) checkConfined() error {
	for m := range scan[Member](v.reader, tabMembers, "id", "") {
		if err := v.mayJoin(m.Person, m.Project); err != nil {
			return err
		}
	}
	return nil
}
