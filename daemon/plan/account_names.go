package plan

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// nameMembers returns new accounts for a reservation, with those of members named by fsm.AccountNames. A name that
// is not the profile's was chosen on purpose, and stays unless it opens another's home.
func nameMembers(v *fsm.View, r *model.Reservation, users []api.User) ([]api.User, error) {
	names, named := v.NamesIn(r), slices.Clone(users)
	for i, u := range users {
		had, _ := r.Account(u.Name)
		if u.Member == "" || u.Member == had.Member {
			continue
		}
		if p, _ := v.AccountHolder(r.Project, u.Member); u.Name == p.Account || names.IsAnothers(u.Name, p) {
			named[i].Name = names.Of(p)
			names.Take(named[i].Name, p.ID)
		}
	}
	var repeated []int
	for i, u := range users {
		if named[i].Name == u.Name {
			continue
		}
		hasName := func(o api.User) bool { return o.Name == named[i].Name }
		others := slices.Concat(named[:i], named[i+1:], r.Spec.Users)
		at := slices.IndexFunc(others, hasName)
		p, _ := v.AccountHolder(r.Project, u.Member)
		switch {
		case named[i].Name == "":
			return nil, wrongName(i, u, "another name: the home "+u.Name+" is somebody else's")
		case at < 0:
		case others[at].Member != u.Member:
			return nil, wrongName(i, u, "no other account named "+named[i].Name+": that is the name of this member's home")
		case names.IsFreeFor(u.Name, p) && v.NameOwner(r.Project, named[i].Name) != u.Member:
			named[i].Name = u.Name // the member's other account, such as one for tests, is no former name
		case at < len(named)-1:
			repeated = append(repeated, i)
		}
	}
	return withoutRepeated(named, repeated), nil
}

func wrongName(i int, u api.User, want string) error {
	return invalid("", []api.FieldError{{Field: fmt.Sprintf("users[%d].name", i), Value: u.Name, Want: want}})
}

// withoutRepeated removes the accounts at some ascending indexes, as far as another one has their name. That one gets their sudo.
func withoutRepeated(users []api.User, indexes []int) []api.User {
	for _, i := range slices.Backward(indexes) {
		u, rest := users[i], slices.Delete(slices.Clone(users), i, i+1)
		if at := slices.IndexFunc(rest, func(o api.User) bool { return o.Name == u.Name }); at >= 0 {
			rest[at].Admin, users = rest[at].Admin || u.Admin, rest
		}
	}
	return users
}

// nameMembers names the accounts that a change gives to members. If that leads to an account which the cluster has, it
// stays, also where a specification with the member's new name would replace it.
func (w *changePlan) nameMembers() error {
	asked := w.ch.Users
	named, err := nameMembers(w.v, &w.r, asked)
	for i, u := range named {
		had, exists := w.r.Account(u.Name)
		if !exists || slices.ContainsFunc(asked, func(a api.User) bool { return a.Name == u.Name }) {
			continue
		}
		if at := slices.Index(w.ch.RemoveUsers, u.Name); at >= 0 {
			w.ch.RemoveUsers = slices.Delete(slices.Clone(w.ch.RemoveUsers), at, at+1)
		} else {
			named[i].Admin = u.Admin || had.Admin
		}
	}
	w.ch.Users = named
	return err
}
