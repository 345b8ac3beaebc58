package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

var managerAnn = caller.Caller{Person: fsm.PersonID(controltest.Issuer, "ann"), Project: "studio", Grants: []caller.Grant{{Role: caller.Manager, Project: "studio"}}}

func bookAs(t *testing.T, r *controltest.Rig, who caller.Caller, users ...api.User) string {
	t.Helper()
	spec := controltest.Spec("lab", 1)
	spec.Users = users
	lab, err := r.Control.Reserve(t.Context(), who, spec)
	if err == nil {
		err = r.Control.MakeLinks(t.Context(), who, lab.ID, api.LinksRequest{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return lab.ID
}

func TestEachAccountThatAMemberMakesForThemselvesEndsWithThem(t *testing.T) {
	other := []string{secondKey}
	for name, c := range map[string]struct {
		own   api.User
		later bool
	}{
		"by a link":         {own: api.User{Name: "teacher", Admin: true, Link: true}},
		"with another key":  {own: api.User{Name: "owner", Admin: true, Keys: other}},
		"without sudo":      {own: api.User{Name: "ann", Keys: other}},
		"on the class list": {own: api.User{Name: "a-n", Link: true, Person: api.Identity{Mail: "Ann@example.org"}}},
		"added by name":     {api.User{Name: "ann", Keys: other}, true},
		"added by key":      {api.User{Name: "spare", Keys: []string{controltest.Key}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r, users := staffed(t, controltest.Options{}), []api.User{c.own, {Name: "guest", Link: true}}
			if c.later {
				users = users[1:]
			}
			id := bookAs(t, r, managerAnn, users...)
			if _, err := r.Control.Change(t.Context(), managerAnn, id, api.Change{Users: []api.User{c.own}}, ""); err != nil {
				t.Fatal(err)
			}
			r.Settle()
			lab := booked(t, r, id)
			if u, _ := lab.Account(c.own.Name); len(c.own.Keys) > 0 && !c.own.KeysAmong(u.Keys) {
				t.Errorf("the account has lost its key: %+v", u)
			}
			removeMember(t, r, "ann")
			wantAccounts(t, r, id, "guest:0")
			if _, ok := r.FSM.View().Link(id, c.own.Name); ok {
				t.Error("its link stays")
			}
		})
	}
}

func TestAClusterForEachStaysItsPersons(t *testing.T) {
	r, spec := staffed(t, controltest.Options{}), controltest.Spec("lab", 1)
	spec.Users, spec.Each = nil, []api.User{{Name: "kim", Admin: true, Link: true}}
	if _, _, err := r.Control.ReserveSeries(t.Context(), managerAnn, spec, false, false); err != nil {
		t.Fatal(err)
	}
	lab, _ := r.FSM.View().ReservationByName("studio", "lab-kim")
	removeMember(t, r, "ann")
	wantAccounts(t, r, lab.ID, "kim:0")
	if link := r.Control.Links(lab.Series).Items[0]; link.Staff || lab.Owner != managerAnn.Person {
		t.Errorf("the owner is %q, and the link %+v", lab.Owner, link)
	}
}

func TestARoleByAGroupLapsesWithoutALogin(t *testing.T) {
	now := time.Now()
	r := staffed(t, controltest.Options{Now: func() time.Time { return now }})
	logIn := func() {
		if _, err := r.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "7", Name: "Cleo", Groups: []string{"staff"}, Operator: true, GroupsFor: 10 * time.Minute}, time.Minute); err != nil {
			t.Fatal(err)
		}
	}
	logIn()
	id := bookAs(t, r, memberOperator, bob, api.User{Name: "cleo"})
	r.Settle()
	now = now.Add(9 * time.Minute)
	logIn()
	now = now.Add(9 * time.Minute)
	wantAccounts(t, r, id, "bob:1 cleo:0")
	now = now.Add(2 * time.Minute)
	wantAccounts(t, r, id, "bob:1")
	if p, _ := r.FSM.View().PersonByAccount("cleo"); p.Operator {
		t.Error("she is still an operator")
	}
}
