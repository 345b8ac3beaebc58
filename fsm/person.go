package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// Person is somebody who logs in. The issuer and the subject say who it is; names and mail
// addresses are only shown.
type Person struct {
	ID              string // PersonID
	Issuer, Subject string
	Name            string   `json:",omitempty"`
	Mail            string   `json:",omitempty"`
	Groups          []string `json:",omitempty"` // as the provider said at the last login
	// Account and Keys are the profile: the name of the person's account in clusters, and its ssh keys.
	Account string   `json:",omitempty"`
	Keys    []string `json:",omitempty"`
	Created time.Time
}

const tabPeople table[Person] = "people"

var _ = registerTable(tabPeople, schema[Person]{
	place: 21, since: 6,
	id: func(p *Person) string { return key(p.ID) },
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
