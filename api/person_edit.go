package api

import (
	"cmp"
	"fmt"
	"net/mail"
	"strings"
)

// PeopleEdit corrects what a course records of some of its people. It holds for all occurrences, and is made wholly or not at all.
type PeopleEdit struct {
	People []PersonEdit `json:"people"`
}

// PersonEdit changes the [Identity] of an account. A field that is left out stays, and an empty one is removed.
type PersonEdit struct {
	Account string  `json:"account"`
	Name    *string `json:"name,omitempty" doc:"as people write it"`
	Login   *string `json:"login,omitempty" doc:"as lists of people have it; the account keeps its name"`
	Mail    *string `json:"mail,omitempty" doc:"if it replaces or removes an address, the personal link is replaced"`
	Number  *string `json:"number,omitempty" doc:"such as a student number"`
}

// Over returns an identity after the edit.
func (e PersonEdit) Over(p Identity) Identity {
	return Identity{Name: *cmp.Or(e.Name, &p.Name), Login: *cmp.Or(e.Login, &p.Login), Mail: *cmp.Or(e.Mail, &p.Mail), Number: *cmp.Or(e.Number, &p.Number)}
}

// Differences returns a phrase for each field of an identity that the edit changes, such as "number: 78 instead of 77".
func (e PersonEdit) Differences(was Identity) (phrases []string) {
	now := e.Over(was)
	for _, f := range [][3]string{{"name", was.Name, now.Name}, {"login", was.Login, now.Login}, {"mail", was.Mail, now.Mail}, {"number", was.Number, now.Number}} {
		if f[1] != f[2] {
			phrases = append(phrases, fmt.Sprintf("%s: %s instead of %s", f[0], cmp.Or(f[2], "none"), cmp.Or(f[1], "none")))
		}
	}
	return phrases
}

// LosesAddress reports whether p has a mail address that next lacks. A link that was sent there must then end.
func (p Identity) LosesAddress(next Identity) bool {
	return p.Mail != "" && !strings.EqualFold(p.Mail, next.Mail)
}

// Validate checks what can be checked without the course.
func (r PeopleEdit) Validate() []FieldError {
	var k checker
	if len(r.People) == 0 || len(r.People) > AccountsMax {
		k.bad("people", fmt.Sprintf("%d people", len(r.People)), fmt.Sprintf("1 to %d", AccountsMax))
		return k.errs
	}
	seen := map[string]bool{}
	for i, e := range r.People {
		at, given := fmt.Sprintf("people[%d]", i), e.Over(Identity{})
		if seen[e.Account] {
			k.bad(at+".account", e.Account, "each account once")
		}
		seen[e.Account] = true
		k.identity(at, given)
		if address, err := mail.ParseAddress(given.Mail); given.Mail != "" && (err != nil || address.Address != given.Mail) {
			k.bad(at+".mail", given.Mail, "one address, such as ada@example.org")
		}
	}
	return k.errs
}
