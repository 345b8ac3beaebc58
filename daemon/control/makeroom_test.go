package control_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// three hosts of four cores: frontends are on the first one, workers of three cores fit
// once on each of the others.
var three = controltest.Options{Hosts: 3, CPUs: 4}

// big is a cluster of one worker of so many cores.
func big(name string, cores int, slot api.Slot) api.Spec {
	s := specAt(name, 1, slot)
	s.Workers[0].CPUs = cores
	return s
}

// elsewhere is a promise of another project, with its workers on one host.
func elsewhere(t *testing.T, r *controltest.Rig, name, host string, slot api.Slot) model.Reservation {
	t.Helper()
	spec := big(name, 3, slot)
	spec.Project = "elsewhere"
	return put(t, r, reserve(t, r, spec).ID, host)
}

// put moves a promise's workers to a host.
func put(t *testing.T, r *controltest.Rig, id, host string) model.Reservation {
	t.Helper()
	res := booked(t, r, id)
	m := fsm.Move{ID: id, Modified: res.Modified}
	for _, n := range res.Nodes {
		s := model.Seat{Host: n.Host, Storage: n.Storage}
		if n.Role == api.RoleWorker {
			s.Host = host
		}
		m.Seats = append(m.Seats, s)
	}
	r.Apply(fsm.ReservationReseat{Moves: []fsm.Move{m}, Why: "the test says so"})
	return booked(t, r, id)
}

func workersOn(r model.Reservation) string { return r.Nodes[1].Host }

func movedForRoom(r model.Reservation) bool {
	return slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return strings.HasPrefix(c.Message, control.RoomWhy) })
}

// sound checks what must be true at any time.
func sound(t *testing.T, r *controltest.Rig) {
	t.Helper()
	if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
		t.Error(err)
	}
	if err := control.CheckInventory(r.Control); err != nil {
		t.Error(err)
	}
	if n := control.Pending(r.Control); n != 0 {
		t.Errorf("%d plans are pending", n)
	}
}

// onThree runs f in virtual time, with a cluster that runs for two hours: its worker is on
// host, other is free.
func onThree(t *testing.T, f func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string)) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		lab := reserve(t, r, big("lab", 3, api.Slot{Start: api.StartAsap, For: "2h"}))
		r.Settle()
		host, other := controltest.HostID(1), controltest.HostID(2)
		if workersOn(*lab) == other {
			host, other = other, host
		}
		f(t, r, lab, host, other)
		sound(t, r)
	})
}

func TestExtensionMovesThePromiseThatIsInItsWay(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
		p := elsewhere(t, r, "secret", host, at(4*time.Hour, "2h"))
		plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: memberOf("studio")}, lab.ID, api.Change{Extend: new("3h")}, "")
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprint(plan.Fields)
		if !strings.Contains(text, "1 booking of others moves to other hosts") || strings.Contains(text, "secret") || strings.Contains(text, "elsewhere") {
			t.Errorf("the dry run says %s", text)
		}
		if now := booked(t, r, p.ID); now.Modified != p.Modified {
			t.Error("a dry run moved it")
		}
		now := mustChange(t, r, lab.ID, api.Change{Extend: new("3h")})
		if now.End.Sub(lab.End) != 3*time.Hour {
			t.Errorf("it ends at %v, want 3h after %v", now.End, lab.End)
		}
		after := booked(t, r, p.ID)
		if workersOn(after) != other || !has(&after, "resources_changed") || !movedForRoom(after) || !after.Start.Equal(p.Start) {
			t.Errorf("the promise is on %s with %v, want it on %s, told why", workersOn(after), after.Conditions, other)
		}
	})
}

func TestExtensionMovesNobodyWhoIsNotInItsWay(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, _ string) {
		p := elsewhere(t, r, "secret", host, at(6*time.Hour, "2h"))
		plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: memberOf("studio")}, lab.ID, api.Change{Extend: new("3h")}, "")
		if err != nil || strings.Contains(fmt.Sprint(plan.Fields), "others") {
			t.Fatalf("the dry run says %v, %v", plan.Fields, err)
		}
		mustChange(t, r, lab.ID, api.Change{Extend: new("3h")})
		if now := booked(t, r, p.ID); now.Modified != p.Modified {
			t.Error("it was touched")
		}
	})
}

func TestExtensionMovesTwoPromisesWhereItNeedsTo(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
		a := elsewhere(t, r, "a", host, at(4*time.Hour, "1h"))
		b := elsewhere(t, r, "b", host, at(7*time.Hour, "1h"))
		plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: memberOf("studio")}, lab.ID, api.Change{Extend: new("8h")}, "")
		if err != nil || !strings.Contains(fmt.Sprint(plan.Fields), "2 bookings of others move to other hosts") {
			t.Fatalf("the dry run says %v, %v", plan.Fields, err)
		}
		mustChange(t, r, lab.ID, api.Change{Extend: new("8h")})
		if a, b = booked(t, r, a.ID), booked(t, r, b.ID); workersOn(a) != other || workersOn(b) != other {
			t.Errorf("they are on %s and %s, want both on %s", workersOn(a), workersOn(b), other)
		}
	})
}

func TestRefusedExtensionNamesOnlyWhatCannotMoveAndTheLongestEnd(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
		goes := elsewhere(t, r, "goes", host, at(4*time.Hour, "1h"))
		stays := elsewhere(t, r, "stays", host, at(8*time.Hour, "1h"))
		elsewhere(t, r, "full", other, at(8*time.Hour, "1h"))
		_, err := change(t, r, lab.ID, api.Change{Extend: new("9h")})
		p := problem(t, err, api.CodeNoFit)
		if text := fmt.Sprint(p.Reasons); !strings.Contains(text, "stays of project elsewhere") || strings.Contains(text, "goes") {
			t.Errorf("the reasons are %v; want the one that has nowhere to go, not the one that has", p.Reasons)
		}
		if want := stays.Provision.Add(-model.Turnaround); p.Until != want.Format(time.RFC3339) {
			t.Errorf("it can last until %s, want %s", p.Until, want.Format(time.RFC3339))
		}
		if now := booked(t, r, goes.ID); now.Modified != goes.Modified {
			t.Error("a refusal moved somebody")
		}
		_, err = r.Control.PlanChange(t.Context(), caller.Caller{Grants: memberOf("studio")}, lab.ID, api.Change{Extend: new("9h")}, "")
		if text := problem(t, err, api.CodeNoFit).Error(); strings.Contains(text, "elsewhere") || !strings.Contains(text, "another project holds it") {
			t.Errorf("one who may not see it reads %s", text)
		}
		x, err := r.Control.Explain(caller.Caller{Grants: operators}, lab.ID)
		if err != nil || x.Until.Format(time.RFC3339) != p.Until || !strings.Contains(fmt.Sprint(x.Blocked), "stays") {
			t.Errorf("explain says until %v, blocked by %v, %v", x.Until, x.Blocked, err)
		}
		if _, err := change(t, r, lab.ID, api.Change{End: new(stays.Provision.Format(time.RFC3339))}); err == nil {
			t.Error("it can last longer than it was said to")
		}
		mustChange(t, r, lab.ID, api.Change{End: &p.Until})
		if now := booked(t, r, goes.ID); workersOn(now) != other {
			t.Errorf("the promise in the way is on %s", workersOn(now))
		}
	})
}

func TestWhatRunsOrIsHeldForAnOfferIsNotMoved(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
		full := elsewhere(t, r, "full", other, at(4*time.Hour, "1h"))
		spec := big("offered", 3, at(4*time.Hour, "1h"))
		spec.Project = "elsewhere"
		if list := offers(t, r, api.OfferRequest{Spec: spec, Hold: "1h"}); kinds(list) != "exact" {
			t.Fatalf("offers are %s", kinds(list))
		}
		release(t, r, full.ID)
		_, err := change(t, r, lab.ID, api.Change{Extend: new("3h")})
		if p := problem(t, err, api.CodeNoFit); !strings.Contains(fmt.Sprint(p.Reasons), "the offer offered of project elsewhere holds it until") {
			t.Errorf("the reasons are %v", p.Reasons)
		}
	})
}

func TestKeptDisksAndTheirPromisesAreNotMoved(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, _ string) {
		old := reserve(t, r, big("old", 3, api.Slot{Start: api.StartAsap, For: "2h"}))
		r.Settle()
		step(t, r)
		if _, err := r.Control.Park(t.Context(), caller.Caller{Name: "op"}, old.ID, api.ParkRequest{For: "5d"}); err != nil {
			t.Fatal(err)
		}
		r.Settle()
		if _, err := r.Control.Resume(t.Context(), caller.Caller{}, old.ID, at(4*time.Hour, "2h")); err != nil {
			t.Fatal(err)
		}
		was := put(t, r, old.ID, host)
		_, err := change(t, r, lab.ID, api.Change{Extend: new("3h")})
		if p := problem(t, err, api.CodeNoFit); !strings.Contains(fmt.Sprint(p.Reasons), "old of project studio") {
			t.Errorf("the reasons are %v", p.Reasons)
		}
		if now := booked(t, r, old.ID); now.Modified != was.Modified {
			t.Error("it was moved")
		}
	})
}

// broken books two promises, so that no host has four cores for all of the day, though one
// of them could be on the other's host.
func broken(t *testing.T, r *controltest.Rig) (a, b model.Reservation) {
	t.Helper()
	a = elsewhere(t, r, "a", controltest.HostID(1), at(2*time.Hour, "2h"))
	return a, elsewhere(t, r, "b", controltest.HostID(2), at(6*time.Hour, "2h"))
}

func oneMoved(t *testing.T, r *controltest.Rig, a, b model.Reservation) {
	t.Helper()
	x, y := booked(t, r, a.ID), booked(t, r, b.ID)
	if movedForRoom(x) == movedForRoom(y) || workersOn(x) != workersOn(y) {
		t.Errorf("they are on %s and %s, %v and %v; want one of them moved beside the other", workersOn(x), workersOn(y), x.Conditions, y.Conditions)
	}
	sound(t, r)
}

func TestReserveAtAnExactStartMovesAPromise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		a, b := broken(t, r)
		spec := big("day", 4, at(time.Hour, "9h"))
		if err := control.FitsAsItIs(r.Control, spec); err == nil {
			t.Fatal("it fits without moving anybody")
		}
		list := offers(t, r, api.OfferRequest{Spec: spec, Hold: "0s"})
		if kinds(list) == "exact" {
			t.Error("an offer counts on others to move")
		}
		if plan, err := r.Control.DryRun(t.Context(), caller.Caller{}, spec); err != nil || plan.Moved != 1 {
			t.Errorf("the dry run says %d move, %v, want 1", plan.Moved, err)
		}
		if now := booked(t, r, a.ID); now.Modified != a.Modified {
			t.Error("a dry run moved somebody")
		}
		if res := reserve(t, r, spec); res.State != api.StateBooked {
			t.Errorf("it is %s", res.State)
		}
		oneMoved(t, r, a, b)
	})
}

func TestPromiseThatIsAboutToBeProvisionedIsNotMoved(t *testing.T) {
	for name, c := range map[string]struct {
		before time.Duration
		first  bool
	}{
		"soon: the other one goes": {control.RoomSoon - time.Minute, false},
		"a little earlier":         {control.RoomSoon + time.Minute, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, three)
				a, b := broken(t, r)
				time.Sleep(time.Until(a.Provision) - c.before)
				reserve(t, r, big("day", 4, api.Slot{Start: a.Start.Format(time.RFC3339), For: "9h"}))
				oneMoved(t, r, a, b)
				if movedForRoom(booked(t, r, a.ID)) != c.first {
					t.Errorf("%v before it is provisioned it is on %s", c.before, workersOn(booked(t, r, a.ID)))
				}
			})
		})
	}
}

func TestRefusedReserveMovesNobodyAndStillNamesTheNearest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		a, b := broken(t, r)
		elsewhere(t, r, "full", controltest.HostID(2), at(2*time.Hour, "2h")) // a cannot go there, and b would not be enough
		elsewhere(t, r, "full2", controltest.HostID(1), at(6*time.Hour, "2h"))
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, big("day", 4, at(time.Hour, "9h")))
		if p := problem(t, err, api.CodeNoFit); len(p.Reasons) == 0 || len(p.Nearest) == 0 {
			t.Errorf("the problem is %+v", p)
		}
		for _, p := range []model.Reservation{a, b} {
			if now := booked(t, r, p.ID); now.Modified != p.Modified {
				t.Errorf("%s was moved in vain", p.Name)
			}
		}
		sound(t, r)
	})
}

func TestWhoWaitsIsBookedWhenAPromiseCanMoveForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		a, b := broken(t, r)
		full := elsewhere(t, r, "full", controltest.HostID(2), at(2*time.Hour, "2h"))
		full2 := elsewhere(t, r, "full2", controltest.HostID(1), at(6*time.Hour, "2h"))
		waits, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, big("day", 4, at(time.Hour, "9h")), "30m")
		if err != nil || waits.State != api.StateWaitlisted {
			t.Fatalf("it is %+v, %v; want it to wait", waits, err)
		}
		step(t, r)
		if now := booked(t, r, waits.ID); now.State != api.StateWaitlisted {
			t.Fatalf("it is %s while nobody can move", now.State)
		}
		release(t, r, full.ID)
		release(t, r, full2.ID)
		step(t, r)
		if now := booked(t, r, waits.ID); now.State != api.StateBooked || !now.Start.Equal(waits.Wait.Earliest) {
			t.Errorf("it is %s and starts at %v, want it booked from %v", now.State, now.Start, waits.Wait.Earliest)
		}
		oneMoved(t, r, a, b)
	})
}

func TestResumeAndGrowthMoveAPromise(t *testing.T) {
	for name, ask := range map[string]func(t *testing.T, r *controltest.Rig, parked, small string) error{
		"resume": func(t *testing.T, r *controltest.Rig, parked, _ string) error {
			if plan, err := r.Control.PlanResume(t.Context(), op, parked, at(time.Hour, "9h")); err != nil || plan.Moved != 1 {
				t.Errorf("the dry run says %d move, %v, want 1", plan.Moved, err)
			}
			_, err := r.Control.Resume(t.Context(), caller.Caller{}, parked, at(time.Hour, "9h"))
			return err
		},
		"growth of a promise": func(t *testing.T, r *controltest.Rig, _, small string) error {
			_, err := change(t, r, small, api.Change{Shapes: map[string]api.NodeShape{"compute": {CPUs: 4}}})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, three)
				parked := reserve(t, r, big("parked", 4, api.Slot{Start: api.StartAsap, For: "2h"}))
				r.Settle()
				step(t, r)
				if _, err := r.Control.Park(t.Context(), caller.Caller{Name: "op"}, parked.ID, api.ParkRequest{For: "5d"}); err != nil {
					t.Fatal(err)
				}
				r.Settle()
				a, b := broken(t, r)
				small := reserve(t, r, big("small", 1, at(time.Hour, "9h")))
				if name == "resume" {
					release(t, r, small.ID)
				}
				if err := ask(t, r, parked.ID, small.ID); err != nil {
					t.Fatal(err)
				}
				oneMoved(t, r, a, b)
			})
		})
	}
}

func TestPromiseThatChangesWhileItIsToBeMovedIsPlannedAgain(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
		p := elsewhere(t, r, "secret", host, at(4*time.Hour, "2h"))
		r.Applier.SetHook(func([]byte) error { // between planning and moving
			r.Applier.SetHook(nil)
			_, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, p.ID, api.Change{Name: new("renamed")}, "")
			return err
		})
		mustChange(t, r, lab.ID, api.Change{Extend: new("3h")})
		if now := booked(t, r, p.ID); now.Name != "renamed" || workersOn(now) != other {
			t.Errorf("%s is on %s", now.Name, workersOn(now))
		}
	})
}

func TestPromiseMovedForOneThatIsRefusedThenLosesNothing(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
		p := elsewhere(t, r, "secret", host, at(4*time.Hour, "2h"))
		moves := 0
		r.Applier.SetHook(func([]byte) error {
			if moves++; moves > 1 {
				return fmt.Errorf("leadership lost")
			}
			return nil
		})
		if _, err := change(t, r, lab.ID, api.Change{Extend: new("3h")}); err == nil {
			t.Error("it is extended without a word of the state")
		}
		r.Applier.SetHook(nil)
		if now := booked(t, r, p.ID); workersOn(now) != other || now.State != api.StateBooked || has(&now, "missing_resources") {
			t.Errorf("the promise is on %s, %s, %v", workersOn(now), now.State, now.Conditions)
		}
		sound(t, r)
		mustChange(t, r, lab.ID, api.Change{Extend: new("3h")})
	})
}

func TestSoManyMoveForOneAndNotMore(t *testing.T) {
	for more, want := range map[int]bool{0: true, 1: false} {
		onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, _ string) {
			n := control.RoomMovesMax + more
			for i := range n {
				elsewhere(t, r, fmt.Sprintf("p%d", i), host, at(time.Duration(4+2*i)*time.Hour, "1h"))
			}
			_, err := change(t, r, lab.ID, api.Change{Extend: new(fmt.Sprintf("%dh", 4+2*n))})
			if (err == nil) != want {
				t.Errorf("with %d in the way: %v", n, err)
			}
		})
	}
}

func TestManyWhoNeedRoomAtOnceGetItOneBesideTheOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 9, CPUs: 4})
		for i, host := range []int{1, 2, 4, 5, 7, 8} { // each is broken up, early or late
			elsewhere(t, r, fmt.Sprintf("p%d", i), controltest.HostID(host), at(time.Duration(2+4*(i%2))*time.Hour, "2h"))
		}
		r.Applier.Delay = 5 * time.Millisecond
		var wg sync.WaitGroup
		got := make([]error, 6)
		for i := range got {
			wg.Go(func() {
				_, got[i] = r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, big(fmt.Sprintf("day%d", i), 4, at(time.Hour, "9h")))
			})
		}
		wg.Wait()
		sound(t, r)
		fit := 0
		for _, err := range got {
			if err == nil {
				fit++
			} else if p := problem(t, err, api.CodeNoFit); len(p.Reasons) == 0 {
				t.Errorf("a refusal is %v", p)
			}
		}
		moves := 0
		for _, x := range r.FSM.View().Reservations(fsm.ReservationFilter{}) {
			if movedForRoom(x) {
				moves++
			}
		}
		if fit != 3 || moves != 3 {
			t.Errorf("%d are booked and %d promises were moved; six half days fit on three hosts, so want 3 and 3", fit, moves)
		}
	})
}
