package people_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/people"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var memberBen = caller.Caller{Person: fsm.PersonID(controltest.Issuer, "ben"), Project: "studio", Grants: []caller.Grant{{Role: caller.Member, Project: "studio"}}}

// daily returns a series of three dates that begins in some days, with an account for a member.
func daily(name, account string, inDays int) api.Spec {
	spec := controltest.Spec(name, 1)
	start := time.Now().AddDate(0, 0, inDays).UTC().Format(time.RFC3339)
	spec.Users, spec.Slot = []api.User{{Name: account}}, api.Slot{Start: start, For: "1h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=3"}
	return spec
}

func nightly(name, account string, inDays int) api.Spec {
	spec := daily(name, account, inDays)
	spec.Run = &api.Run{Command: []string{"make"}}
	return spec
}

func bookSeries(t *testing.T, r *controltest.Rig, who caller.Caller, spec api.Spec) string {
	t.Helper()
	_, series, err := r.Control.ReserveSeries(t.Context(), who, spec, false, false)
	return granted(series.ID, err)(t)
}

func wantOrphans(t *testing.T, r *controltest.Rig, want string) {
	t.Helper()
	var got []string
	for _, o := range people.Orphans(r.FSM.View(), func(project string) bool { return project == "studio" }) {
		got = append(got, fmt.Sprintf("%s %s of %s", o.Kind, o.Name, o.OwnerName))
	}
	if text := strings.Join(got, ", "); text != want {
		t.Errorf("the orphans are %q, want %q", text, want)
	}
}

func TestTheRunsThatALeaverOwnsOrHasTheAccountOfAreCancelled(t *testing.T) {
	r, ctx := staffed(t, controltest.Options{}), t.Context()
	token := granted(r.Control.CreateToken(ctx, managerAnn, api.TokenRequest{Kind: api.TokenProject, Project: "studio"}))(t)
	script := caller.Caller{Token: token.ID, Project: "studio", Grants: memberBen.Grants}
	want := map[string]api.State{
		bookSeries(t, r, managerAnn, nightly("own", "ann", 2)):   api.StateCancelled,
		bookSeries(t, r, script, nightly("scripted", "ben", 5)):  api.StateBooked,
		bookSeries(t, r, memberBen, nightly("as-ann", "ann", 8)): api.StateCancelled,
	}
	m := granted(r.Control.People().RemoveMember(ctx, memberOperator, "studio", "ann", ""))(t)
	for run := range r.FSM.View().EachReservation() {
		if run.State != want[run.Series] {
			t.Errorf("%s is %s, want %s", run.Name, run.State, want[run.Series])
		}
	}
	if kinds := remainderKinds(m.Leaves); !slices.Equal(kinds, []string{"cancelled:as-ann", "cancelled:own", "token-series:scripted"}) {
		t.Fatalf("she leaves %v", kinds)
	}
	if text := m.Leaves[1].Text; text != "own: their runs that have not begun are cancelled (3 runs)" {
		t.Errorf("the answer says %q", text)
	}
	wantOrphans(t, r, "")
}

func TestWhatALeaverOwnsIsListedUntilSomebodyHasIt(t *testing.T) {
	r, ctx := staffed(t, controltest.Options{}), t.Context()
	lab := controltest.Spec("lab", 1)
	lab.AtEnd = &api.AtEnd{KeepHomes: "lab-homes"}
	cluster := granted(r.Control.Reserve(ctx, memberBen, lab))(t)
	bookSeries(t, r, memberBen, daily("class", "ann", 2))
	bookSeries(t, r, managerAnn, daily("anns", "ben", 5))
	granted(r.Control.CreateVolume(ctx, memberBen, api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB}))(t)
	r.Settle()
	granted(r.Control.CreateVolume(ctx, memberBen, api.VolumeRequest{Name: "data-before", Project: "studio", From: "data"}))(t)
	wantOrphans(t, r, "")

	m := granted(r.Control.People().SetMember(ctx, managerAnn, "studio", api.MemberRequest{Who: "ben", Role: api.RoleViewer}))(t)
	if kinds := remainderKinds(m.Leaves); !slices.Equal(kinds, []string{"volume:data", "series:class", "cluster:lab", "orphans:studio"}) {
		t.Errorf("he leaves %v", kinds)
	}
	wantOrphans(t, r, "cluster lab of Dr ben, series class of Dr ben, volume data of Dr ben")
	if others := people.Orphans(r.FSM.View(), func(project string) bool { return project == "ward" }); len(others) > 0 {
		t.Errorf("another project has %+v", others)
	}

	r.Apply2(fsm.ReservationRelease{ID: cluster.ID})
	wantOrphans(t, r, "series class of Dr ben, volume data of Dr ben, volume lab-homes of Dr ben")
	r.Member("studio", "ben", api.RoleMember)
	wantOrphans(t, r, "")
}

func TestOnlyAnOperatorTakesTheLastManager(t *testing.T) {
	r, ctx := staffed(t, controltest.Options{}), t.Context()
	service := r.Control.People()
	token := granted(r.Control.CreateToken(ctx, memberOperator, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleManager}))(t)
	granted(service.SetMember(ctx, managerAnn, "studio", api.MemberRequest{Who: "mistyped", Role: api.RoleManager}))(t)
	for _, who := range []caller.Caller{managerAnn, {Token: token.ID, Grants: managerAnn.Grants}} {
		_, err := service.RemoveMember(ctx, who, "studio", "ann", "")
		wantRefusalWith(t, err, "project studio would have no manager without Dr ann")
		_, err = service.SetMember(ctx, who, "studio", api.MemberRequest{Who: "ann", Role: api.RoleMember})
		wantRefusalWith(t, err, "would have no manager")
	}
	link := granted(service.Invite(ctx, managerAnn, "studio", api.InvitationRequest{Name: "ann", Role: api.RoleMember}, true))(t)
	_, code, _ := strings.Cut(link.Path, "code=")
	granted(0, service.JoinProject(ctx, managerAnn, code))(t)
	if role := r.FSM.View().RoleIn("studio", managerAnn.Person); role != api.RoleManager {
		t.Fatalf("an invitation has made the last manager a %s", role)
	}

	granted(service.SetMember(ctx, managerAnn, "studio", api.MemberRequest{Who: "ben", Role: api.RoleManager}))(t)
	granted(service.RemoveMember(ctx, managerAnn, "studio", "ann", ""))(t)
	granted(service.RemoveMember(ctx, memberOperator, "studio", "ben", ""))(t)
}

// staleLeader decides on a state in which a concurrent request has not been committed yet.
type staleLeader struct {
	people.Leader
	rig  *controltest.Rig
	view *fsm.View
}

func (l staleLeader) View() *fsm.View         { return l.view }
func (l staleLeader) Problem(err error) error { return err }

func (l staleLeader) Apply(_ context.Context, cmd fsm.Command) error {
	return l.rig.FSM.View().DryRun().Apply(cmd, time.Now())
}

func TestTheLastManagerStaysIfAnotherLeavesAtTheSameTime(t *testing.T) {
	r := staffed(t, controltest.Options{})
	ben := r.Member("studio", "ben", api.RoleManager)
	service := people.New(staleLeader{rig: r, view: r.FSM.View()}, controltest.Issuer, "")
	r.Apply2(fsm.MemberSet{Member: model.Member{Project: "studio", Person: ben}, KeepManager: true})
	_, err := service.RemoveMember(t.Context(), managerAnn, "studio", "ann", "")
	wantRefusalWith(t, err, "would have no manager")
}
