package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/fsm/model"
)

// ProfileSet replaces the account name and the ssh keys of a person.
type ProfileSet struct {
	Person  string
	Account string   `json:",omitempty"`
	Keys    []string `json:",omitempty"`
}

var _ = register[ProfileSet](TypeProfileSet)

func (c ProfileSet) apply(t *tx) error {
	old, ok := first[model.Person](t.reader, tabPeople, "id", key(c.Person))
	if !ok {
		return fmt.Errorf("person %q: %w", c.Person, ErrNotFound)
	}
	if errs := (api.Profile{Account: c.Account, Keys: c.Keys}).Validate(); len(errs) > 0 {
		return invalid("%s", errs[0])
	}
	if other, taken := first[model.Person](t.reader, tabPeople, "account", key(c.Account)); taken && other.ID != c.Person {
		return fmt.Errorf("account %q: %w", c.Account, ErrNameTaken)
	}
	p := *old
	p.Account, p.Keys = c.Account, c.Keys
	t.putPerson(p)
	return nil
}

// nameAccount gives an account name to a profile that has none, unless somebody else was quicker to take it.
func (t *tx) nameAccount(person, account string) {
	p, known := get[model.Person](t.reader, tabPeople, key(person))
	if _, taken := first[model.Person](t.reader, tabPeople, "account", key(account)); known && !taken && p.Account == "" && api.AccountFault(account) == "" {
		p.Account = account
		t.putPerson(p)
	}
}
