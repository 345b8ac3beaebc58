package control

import (
	"context"
	"fmt"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
)

// EditPeople corrects what a course records of some people, on all its dates. A request that changes nothing commits nothing.
func (c *Control) EditPeople(ctx context.Context, who caller.Caller, course string, req api.PeopleEdit) error {
	if err := c.checkCourse(who, caller.ManageLinks, course); err != nil {
		return err
	}
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", api.Short(errs))
	}
	_, err := commit(c, request{}, nil, func() (fsm.Result, error) {
		accounts, err := c.courseAccounts(course)
		if err != nil {
			return fsm.Result{}, err
		}
		people, errs := newIdentities(req, accounts)
		if len(errs) > 0 {
			return fsm.Result{}, api.Invalid("", api.Short(errs))
		}
		if len(people) == 0 {
			return fsm.Result{}, nil
		}
		return c.apply(ctx, fsm.PeopleEdit{Course: course, People: people, By: who.Name})
	})
	return err
}

// newIdentities returns the identities that a request changes.
func newIdentities(req api.PeopleEdit, accounts map[string]*fsm.CourseAccount) (people []fsm.NewIdentity, errs []api.FieldError) {
	for i, e := range req.People {
		wrong := func(want string) {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("people[%d].account", i), Value: api.Hide(e.Account), Want: want})
		}
		switch a := accounts[e.Account]; {
		case a == nil:
			wrong("an account of this course")
		case e.Over(a.Person) == a.Person:
		case a.Member != "":
			wrong("an account that is no member's: members have their name and address from their login")
		default:
			people = append(people, fsm.NewIdentity{Holder: fsm.HolderOf(a.User), Person: e.Over(a.Person), Code: newLink(a.Name).Code})
		}
	}
	return people, errs
}
