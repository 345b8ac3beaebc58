package control_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var memberOperator = caller.Caller{Name: "op", Grants: []caller.Grant{{Role: caller.Operator}}}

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
	for _, u := range booked(t, r, id).Users {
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

func TestAccountsFollowMembersInEveryState(t *testing.T) {
	for _, state := range []string{"waitlisted", "booked", "provisioning", "active", "parked", "kept"} {
		t.Run(state, func(t *testing.T) {
			r := staffed(t, controltest.Options{})
			id := inState(t, r, state)
			mustChange(t, r, id, api.Change{AllMembers: new(true)})
			wantAccounts(t, r, id, "alice:1 ann:1 ben:1")

			cleo := r.Person("cleo", "staff")
			wantAccounts(t, r, id, "alice:1 ann:1 ben:1") // she has no profile yet
			r.Apply2(fsm.ProfileSet{Person: cleo, Account: "cleo", Keys: []string{controltest.Key, secondKey}})
			r.Apply2(fsm.ProfileSet{Person: fsm.PersonID(controltest.Issuer, "ann"), Account: "anna", Keys: []string{controltest.Key, secondKey}})
			wantAccounts(t, r, id, "alice:1 ann:2 ben:1 cleo:2")
			if now := booked(t, r, id); now.Running() && len(now.Secrets["users/key/cleo"]) == 0 {
				t.Error("cleo has no key between the nodes")
			}

			removeMember(t, r, "ann")
			r.Member("studio", "ben", api.RoleViewer)
			r.Person("cleo")
			wantAccounts(t, r, id, "alice:1")
		})
	}
}

func TestTheLastMemberLeavesAClusterThatCouldNotBeChanged(t *testing.T) {
	now := time.Now()
	r := staffed(t, controltest.Options{Now: func() time.Time { return now }})
	spec := controltest.Spec("lab", 1)
	spec.Users, spec.AtEnd = []api.User{{Name: "ann"}, {Name: "ben"}}, &api.AtEnd{Grace: "1h"}
	lab, err := r.Control.Reserve(t.Context(), memberOperator, spec)
	if err != nil {
		t.Fatal(err)
	}
	r.Settle()
	removeMember(t, r, "ann")
	removeMember(t, r, "ben")
	wantAccounts(t, r, lab.ID, "")
	mustChange(t, r, lab.ID, api.Change{Extend: new("10m")})

	r.Member("studio", "ben", api.RoleMember)
	now = mustChange(t, r, lab.ID, api.Change{Users: []api.User{{Name: "ben"}}}).End.Add(time.Minute)
	wantAccounts(t, r, lab.ID, "ben:1")
	removeMember(t, r, "ben")
	wantAccounts(t, r, lab.ID, "") // in the time of grace
	if got := booked(t, r, lab.ID); got.StopAt.IsZero() {
		t.Errorf("the cluster is %s", got.State)
	}
}

func TestAKeyFromTheOwnProfileMakesAnAccountTheMembers(t *testing.T) {
	r := staffed(t, controltest.Options{})
	ben := caller.Caller{Person: fsm.PersonID(controltest.Issuer, "ben"), Project: "studio"}
	spec := controltest.Spec("lab", 1)
	spec.Users = append(spec.Users, bob, api.User{Name: "mirror", Keys: []string{`command="rsync" ` + controltest.Key}})
	lab, err := r.Control.Reserve(t.Context(), ben, spec)
	if err != nil {
		t.Fatal(err)
	}
	_, err = r.Control.Change(t.Context(), ben, lab.ID, api.Change{Users: []api.User{{Name: "alice", Keys: []string{secondKey}}}}, "")
	wantRefusalWith(t, err, "is a member's")
	removeMember(t, r, "ben")
	wantAccounts(t, r, lab.ID, "bob:1 mirror:1")
}

func TestOnlyMembersAreNamedWithoutKeys(t *testing.T) {
	r := staffed(t, controltest.Options{})
	viewer := r.Member("studio", "vera", api.RoleViewer)
	for want, u := range map[string]api.User{"account name nobody": {Name: "nobody-here"}, "account name vera": {Name: "vera"}, "the id of a member": {Name: "x", Member: viewer}} {
		spec := controltest.Spec("lab", 1)
		spec.Users = []api.User{u}
		_, err := r.Control.Reserve(t.Context(), memberOperator, spec)
		wantRefusalWith(t, err, want)
	}
}

func TestApplyingAllMembersAgainChangesNothing(t *testing.T) {
	r := staffed(t, controltest.Options{})
	spec := controltest.Spec("lab", 1).Defaults()
	spec.Users, spec.AllMembers = []api.User{{Name: "ben", Admin: true}}, true
	lab, err := r.Control.Reserve(t.Context(), memberOperator, spec)
	if err != nil {
		t.Fatal(err)
	}
	ch, _ := api.Reservation{Name: "lab", Spec: lab.Spec, Start: lab.Start, End: lab.End}.ChangeTo(spec)
	if len(lab.Spec.Users) != 2 || len(ch.Users)+len(ch.RemoveUsers) > 0 || ch.AllMembers != nil {
		t.Errorf("the accounts %+v would get the change %+v", lab.Spec.Users, ch)
	}
	_, err = r.Control.Change(t.Context(), memberOperator, lab.ID, api.Change{RemoveUsers: []string{"ann"}}, "")
	wantRefusalWith(t, err, "all members")
}
