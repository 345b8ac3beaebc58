package control_test

import (
	"fmt"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

var memberBen = caller.Caller{Person: fsm.PersonID(controltest.Issuer, "ben"), Project: "studio", Grants: []caller.Grant{{Role: caller.Member, Project: "studio"}}}

func renameAccount(t *testing.T, r *controltest.Rig, who caller.Caller, name string) {
	t.Helper()
	if err := r.Control.People().SetProfile(t.Context(), who, api.Profile{Account: name, Keys: []string{controltest.Key}}); err != nil {
		t.Fatal(err)
	}
}

// renamed returns a rig in which ann has a home on the volume course. Then she became anna, and ben took her name.
func renamed(t *testing.T) *controltest.Rig {
	r := staffed(t, controltest.Options{})
	if err := r.Control.ShareVolume(t.Context(), managerAnn, createVolume(t, r, "course", api.GiB, "").ID, true); err != nil {
		t.Fatal(err)
	}
	id := bookOnHomes(t, r, managerAnn, api.User{Name: "ann"})
	r.Settle()
	release(t, r, id)
	renameAccount(t, r, managerAnn, "anna")
	renameAccount(t, r, memberBen, "ann")
	return r
}

func onHomes(users ...api.User) api.Spec {
	spec := homesOf("lab", api.StartAsap)
	spec.Users = users
	return spec
}

func bookOnHomes(t *testing.T, r *controltest.Rig, who caller.Caller, users ...api.User) string {
	t.Helper()
	lab, err := r.Control.Reserve(t.Context(), who, onHomes(users...))
	if err != nil {
		t.Fatal(err)
	}
	return lab.ID
}

// wantNames compares the accounts of a cluster, as NAME:UID. An admin has a plus.
func wantNames(t *testing.T, r *controltest.Rig, id, want string) {
	t.Helper()
	var got []string
	for _, u := range booked(t, r, id).Users {
		got = append(got, fmt.Sprintf("%s:%d%s", u.Name, u.UID, map[bool]string{true: "+"}[u.Admin]))
	}
	if text := strings.Join(got, " "); text != want {
		t.Fatalf("the accounts are %q, want %q", text, want)
	}
}

func TestABookingNamesMembersAfterTheirHomes(t *testing.T) {
	r := renamed(t)
	users := []api.User{{Name: "anna", Admin: true}, {Name: "ann"}}
	const warning = "the account anna is named ann here, because its home has that name; " +
		"the account ann is named ann-2 here, because somebody else has or had the name ann in project studio"
	if p, err := r.Control.DryRun(t.Context(), managerAnn, onHomes(users...)); err != nil || p.Warning != warning {
		t.Errorf("the dry run warns %q, %v", p.Warning, err)
	}
	id := bookOnHomes(t, r, managerAnn, users...)
	wantNames(t, r, id, "ann:2001+ ann-2:2002")
	if lab := booked(t, r, id); r.FSM.View().AccountWarning(&lab, users) != warning || lab.Spec.AccountOf(memberBen.Person) != "ann-2" {
		t.Errorf("the booking has the accounts %+v", lab.Spec.Users)
	}
}

func TestANewNameHasTheOldUIDWithOtherHomes(t *testing.T) {
	r := renamed(t)
	wantNames(t, r, bookAs(t, r, managerAnn, api.User{Name: "ann"}, api.User{Name: "anna"}), "ann-2:2002 anna:2001")
}

func TestAFileWithAFormerNameStillBooks(t *testing.T) {
	r := renamed(t)
	renameAccount(t, r, memberBen, "ben")
	id := bookOnHomes(t, r, managerAnn, api.User{Name: "ann"}, api.User{Name: "anna", Admin: true})
	wantNames(t, r, id, "ann:2001+")
}

func TestAChosenNameDoesNotOpenAMembersHome(t *testing.T) {
	r := renamed(t)
	renameAccount(t, r, memberBen, "ben")
	own := []string{controltest.Key}
	id := bookOnHomes(t, r, memberBen, api.User{Name: "ann", Keys: own}, api.User{Name: "teacher", Keys: own})
	wantNames(t, r, id, "ben:2002 teacher:2003")
	r.Settle()
	release(t, r, id)
	wantNames(t, r, bookOnHomes(t, r, managerAnn, api.User{Name: "teacher", Keys: own}), "teacher:2003")
}

func TestAGuestCannotHaveTheNameThatAMemberNeeds(t *testing.T) {
	r := renamed(t)
	_, err := r.Control.Reserve(t.Context(), managerAnn, onHomes(api.User{Name: "anna"}, api.User{Name: "ann", Keys: []string{secondKey}}))
	wantRefusalWith(t, err, "no other account named ann")
}

func TestAJoinNamesMembersAfterTheirHomes(t *testing.T) {
	r := renamed(t)
	id := bookOnHomes(t, r, managerAnn, api.User{Name: "anna", Admin: true})
	if err := r.Control.ChangeCourseCoOwners(t.Context(), managerAnn, id, api.CoOwnerChange{Add: []string{memberBen.Person}}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		who    caller.Caller
		change api.Change
	}{
		{memberBen, api.Change{Users: []api.User{{Name: "ann"}}}},
		{managerAnn, api.Change{Users: []api.User{{Name: "anna"}}}},
		{managerAnn, api.Change{Users: []api.User{{Name: "anna", Admin: true}}, RemoveUsers: []string{"ann"}}}, // as apply asks
	} {
		if _, err := r.Control.Change(t.Context(), step.who, id, step.change, ""); err != nil {
			t.Fatal(err)
		}
		wantNames(t, r, id, "ann:2001+ ann-2:2002")
	}
}
