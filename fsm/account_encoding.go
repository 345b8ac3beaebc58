package fsm

import (
	"reflect"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/lists"
)

// A thousand accounts are some hundred KiB of a specification. So a log entry has them at most once,
// and a change has only those that differ. account_sharing.go does the same for rows.

// accountsMax bounds the accounts and one-time codes of a reservation.
func accountsMax(rules ruleSet) int {
	if !rules.has(manyAccounts) {
		return api.UsersMax
	}
	return api.AccountsMax
}

// accountsEverMax bounds the accounts that a reservation has and has had.
func accountsEverMax(rules ruleSet) int {
	if !rules.has(manyAccounts) {
		return 1000
	}
	return 5000
}

// repeater is a command that may have the same accounts several times.
type repeater interface {
	// withAccountsOnce returns a command that does the same.
	withAccountsOnce() Command
}

func (c ReservationBook) withAccountsOnce() Command {
	if len(c.Reservations) < 2 {
		return c
	}
	first, short := &c.Reservations[0], slices.Clone(c.Reservations)
	for i := range short[1:] {
		r := &short[1+i]
		if !reflect.DeepEqual(r.Spec.Users, first.Spec.Users) || !reflect.DeepEqual(r.Users, first.Users) {
			return c
		}
		r.Spec.Users, r.Users = nil, nil
	}
	c.Reservations, c.SameAccounts = short, true
	return c
}

func (c HoldPlace) withAccountsOnce() Command {
	if len(c.Hold.Offers) < 2 {
		return c
	}
	short := slices.Clone(c.Hold.Offers)
	for i := range short[1:] {
		if !reflect.DeepEqual(short[1+i].Spec.Users, short[0].Spec.Users) {
			return c
		}
		short[1+i].Spec.Users = nil
	}
	c.Hold.Offers, c.SameAccounts = short, true
	return c
}

// AccountChanges turns the accounts of one specification into those of another.
type AccountChanges struct {
	Remove []string   `json:",omitempty"`
	Set    []api.User `json:",omitempty"` // each replaces the account of its name, or comes last
}

// Against returns the same change of was, if possible with only the accounts that differ.
func (c ReservationChange) Against(was *model.Reservation) ReservationChange {
	var d AccountChanges
	old, now := was.Spec.Users, c.Spec.Users
	prefix, suffix := lists.CommonEnds(old, now, (*api.User).Equal)
	before, after := old[prefix:len(old)-suffix], now[prefix:len(now)-suffix]
	had, stays := byName(before), byName(after)
	for _, u := range before {
		if _, ok := stays[u.Name]; !ok {
			d.Remove = append(d.Remove, u.Name)
		}
	}
	for _, u := range after {
		if i, ok := had[u.Name]; !ok || !reflect.DeepEqual(before[i], u) {
			d.Set = append(d.Set, u)
		}
	}
	// AccountChanges can neither reorder accounts, nor put a new one before one that stays.
	keepsOrder := slices.EqualFunc(d.applyTo(before), after, func(a, b api.User) bool { return a.Name == b.Name })
	adds := len(after) > len(before)-len(d.Remove)
	if keepsOrder && (!adds || suffix == 0) {
		c.Spec.Users, c.Accounts = nil, &d
	}
	return c
}

// applyTo returns the accounts after the changes.
func (d AccountChanges) applyTo(had []api.User) []api.User {
	if len(d.Remove)+len(d.Set) == 0 {
		return had
	}
	out := append(slices.Grow(had[:0:0], len(had)+len(d.Set)), had...)
	out = slices.DeleteFunc(out, func(u api.User) bool { return slices.Contains(d.Remove, u.Name) })
	set, at := byName(d.Set), map[string]int{}
	for i := range out {
		if _, isSet := set[out[i].Name]; isSet {
			at[out[i].Name] = i
		}
	}
	for _, u := range d.Set {
		if i, ok := at[u.Name]; ok {
			out[i] = u
		} else {
			at[u.Name], out = len(out), append(out, u)
		}
	}
	return out
}

// byName returns the index of each account.
func byName(users []api.User) map[string]int {
	at := make(map[string]int, len(users))
	for i := range users {
		at[users[i].Name] = i
	}
	return at
}
