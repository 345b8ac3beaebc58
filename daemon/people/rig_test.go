package people_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const secondKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf bob@studio"

var (
	bob            = api.User{Name: "bob", Keys: []string{secondKey}}
	memberOperator = caller.Caller{Name: "op", Grants: []caller.Grant{{Role: caller.Operator}}}
	managerAnn     = caller.Caller{Person: fsm.PersonID(controltest.Issuer, "ann"), Project: "studio", Grants: []caller.Grant{{Role: caller.Manager, Project: "studio"}}}
)

func isFound[T any](_ T, ok bool) bool { return ok }

// granted returns what gives a test the answer of a request that must succeed.
func granted[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// staffed returns a rig with the project studio, whose members are ann and ben, and the group staff.
func staffed(t *testing.T, o controltest.Options) *controltest.Rig {
	r := controltest.New(t, o)
	r.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio", Groups: []api.GroupRule{{Group: "staff"}}}})
	r.Member("studio", "ann", api.RoleManager)
	r.Member("studio", "ben", api.RoleMember)
	return r
}

// wantAccounts lets the leader work, and compares the accounts that the nodes get, as NAME:KEYS.
func wantAccounts(t *testing.T, r *controltest.Rig, id, want string) {
	t.Helper()
	if _, err := r.Control.Step(t.Context()); err != nil {
		t.Fatal(err)
	}
	var got []string
	cluster, _ := r.FSM.View().Reservation(id)
	for _, u := range cluster.Users {
		if !u.Gone {
			got = append(got, fmt.Sprintf("%s:%d", u.Name, len(u.Keys)))
		}
	}
	if text := strings.Join(got, " "); text != want {
		t.Fatalf("the accounts are %q, want %q", text, want)
	}
	if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
		t.Fatal(err)
	}
}

func removeMember(t *testing.T, r *controltest.Rig, name string) {
	t.Helper()
	if _, err := r.Control.People().RemoveMember(t.Context(), memberOperator, "studio", name, ""); err != nil {
		t.Fatal(err)
	}
}

func wantRefusalWith(t *testing.T, err error, text string) {
	t.Helper()
	if p := (*api.Problem)(nil); !errors.As(err, &p) || !strings.Contains(fmt.Sprint(p.Detail, p.Errors), text) {
		t.Errorf("got %v, want a refusal with %q", err, text)
	}
}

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
