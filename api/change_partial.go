package api

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// EndKeep as the end in a change of a series lets each occurrence keep its end while its start changes.
const EndKeep = "keep"

// UserEdit changes some fields of an account. The others stay.
type UserEdit struct {
	Name  string   `json:"name" doc:"of the account"`
	Keys  []string `json:"keys,omitempty" doc:"all ssh keys that it shall have"`
	Admin *bool    `json:"admin,omitempty" doc:"whether it may use sudo"`
}

// endAndNotify holds the two structs of which Change.Only names fields.
type endAndNotify struct {
	AtEnd
	Notify
}

// onlyFields has a function that copies the field, for each name that Change.Only may have.
var onlyFields = map[string]func(to, from *endAndNotify){
	"atEnd.action":    func(to, from *endAndNotify) { to.Action = from.Action },
	"atEnd.grace":     func(to, from *endAndNotify) { to.Grace = from.Grace },
	"atEnd.parkFor":   func(to, from *endAndNotify) { to.ParkFor = from.ParkFor },
	"atEnd.warn":      func(to, from *endAndNotify) { to.Warn = from.Warn },
	"atEnd.keepHomes": func(to, from *endAndNotify) { to.KeepHomes = from.KeepHomes },
	"notify.webhook":  func(to, from *endAndNotify) { to.Webhook = from.Webhook },
	"notify.mail":     func(to, from *endAndNotify) { to.Mail = from.Mail },
}

// Resolve returns the equivalent change of a reservation with this specification, without AddUsers, EditUsers and Only.
func (c Change) Resolve(spec Spec) (Change, []FieldError) {
	var k checker
	c.Users = slices.Concat(c.Users, c.addedUsers(&k, spec.Users), c.editedUsers(&k, spec.Users))
	if len(c.Only) > 0 {
		c.AtEnd, c.Notify = c.namedFieldsOver(spec)
	}
	c.AddUsers, c.EditUsers, c.Only = nil, nil, nil
	return c, k.errs
}

// addedUsers returns those of AddUsers that a cluster lacks. It refuses a name that is another person's.
func (c Change) addedUsers(k *checker, present []User) (added []User) {
	if len(c.AddUsers) == 0 {
		return nil
	}
	at := indexByName(present)
	for i, u := range c.AddUsers {
		switch j, exists := at[u.Name]; {
		case !exists:
			added = append(added, u)
		case !u.describes(present[j]):
			k.bad(fmt.Sprintf("addUsers[%d].name", i), u.Name, "another name: this account exists, and is somebody else's or has other keys")
		}
	}
	return added
}

// describes reports whether the account u, which is asked for, is the existing account of the same name.
func (u User) describes(existing User) bool {
	switch {
	case u.Member != "":
		return u.Member == existing.Member
	case u.Person != Identity{}:
		return u.Person == existing.Person
	case len(u.Keys) > 0:
		return u.KeysAmong(existing.Keys)
	case u.Link:
		return existing.Link
	}
	return existing.Member != "" // a name alone stands for a member
}

// editedUsers returns the accounts that EditUsers names, as they become.
func (c Change) editedUsers(k *checker, present []User) (edited []User) {
	if len(c.EditUsers) == 0 {
		return nil
	}
	at := indexByName(present)
	for i, e := range c.EditUsers {
		j, exists := at[e.Name]
		if !exists {
			k.bad(fmt.Sprintf("editUsers[%d].name", i), e.Name, "an account of the cluster")
			continue
		}
		u := present[j]
		if len(e.Keys) > 0 { // the planner decides whether a member's account may have these keys
			u.Keys, u.Member, u.OwnKeys = e.Keys, "", false
		}
		if e.Admin != nil {
			u.Admin = *e.Admin
		}
		edited = append(edited, u)
	}
	return edited
}

func indexByName(users []User) map[string]int {
	at := make(map[string]int, len(users))
	for i, u := range users {
		at[u.Name] = i
	}
	return at
}

// namedFieldsOver returns AtEnd and Notify of a specification, with the fields that Only names taken from the change.
// Each result is nil if Only names none of its fields.
func (c Change) namedFieldsOver(spec Spec) (atEnd *AtEnd, notify *Notify) {
	next, given := endAndNotify{orZero(spec.AtEnd), orZero(spec.Notify)}, endAndNotify{orZero(c.AtEnd), orZero(c.Notify)}
	for _, name := range c.Only {
		if set, known := onlyFields[name]; known {
			set(&next, &given)
		}
		if strings.HasPrefix(name, "atEnd.") {
			atEnd = &next.AtEnd
		} else {
			notify = &next.Notify
		}
	}
	if next.Action == EndRelease && !slices.Contains(c.Only, "atEnd.parkFor") {
		next.ParkFor = "" // it has no meaning without parking
	}
	return atEnd, notify
}

// partialFields checks AddUsers, EditUsers and Only.
func (c Change) partialFields(k *checker) {
	if len(c.AddUsers) > 0 {
		k.users("addUsers", c.AddUsers, true)
	}
	if len(c.EditUsers) > AccountsMax {
		k.bad("editUsers", fmt.Sprintf("%d users", len(c.EditUsers)), fmt.Sprintf("at most %d", AccountsMax))
	}
	if i := slices.IndexFunc(c.Only, func(name string) bool { return onlyFields[name] == nil }); i >= 0 {
		k.bad(fmt.Sprintf("only[%d]", i), c.Only[i], "one of "+strings.Join(slices.Sorted(maps.Keys(onlyFields)), ", "))
	}
}
