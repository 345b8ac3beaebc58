package client

import (
	"errors"
	"slices"
	"strings"

	"vcn/api"
)

// forOlderHosts returns a request's body without the persons of its accounts, if a host has refused
// nothing but this field. Such a host does not know it, and an account works without it.
func forOlderHosts(body any, err error) (_ any, ok bool) {
	var p *api.Problem
	if !errors.As(err, &p) || len(p.Errors) == 0 || slices.ContainsFunc(p.Errors, func(e api.FieldError) bool { return !strings.HasSuffix(e.Field, "].person") }) {
		return nil, false
	}
	switch b := body.(type) {
	case api.Spec:
		b.Users, b.Each = withoutPersons(b.Users), withoutPersons(b.Each)
		return b, true
	case api.OfferRequest:
		b.Spec.Users = withoutPersons(b.Spec.Users)
		return b, true
	case api.Change:
		b.Users = withoutPersons(b.Users)
		return b, true
	case api.CodesRequest:
		b.Accounts = slices.Clone(b.Accounts)
		for i := range b.Accounts {
			b.Accounts[i].Person = api.Identity{}
		}
		return b, true
	}
	return nil, false
}

func withoutPersons(users []api.User) []api.User {
	users = slices.Clone(users)
	for i := range users {
		users[i].Person = api.Identity{}
	}
	return users
}
