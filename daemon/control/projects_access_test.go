package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

var reachNone, genomes = []string{api.ReachNone}, []string{"genomes"}

func tryStudio(t *testing.T, r *controltest.Rig, p api.ProjectSpec) error {
	p.Name = "studio"
	return r.Control.ApplyProject(t.Context(), op, p, false)
}

func setStudio(t *testing.T, r *controltest.Rig, p api.ProjectSpec) {
	t.Helper()
	if err := tryStudio(t, r, p); err != nil {
		t.Fatal(err)
	}
	if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
		t.Fatal(err)
	}
}

func refusedAs(t *testing.T, err error, code api.Code, words string) {
	t.Helper()
	if p := problem(t, err, code); !strings.Contains(fmt.Sprint(p, p.Errors), words) {
		t.Errorf("the refusal lacks %q: %v", words, p)
	}
}

// wantRules checks what each host of a running cluster is told.
func wantRules(t *testing.T, r *controltest.Rig, id, want string) {
	t.Helper()
	for _, n := range get(t, r, id).Nodes {
		if got := fmt.Sprint(r.FSM.View().AssignmentFor(n.Host).Clusters[id].Closed.Texts()); got != want {
			t.Errorf("the host of %s is told %s, want %s", n.Name, got, want)
		}
	}
}

func isAssigned(r *controltest.Rig, id string, n model.Node) bool {
	return slices.ContainsFunc(r.FSM.View().AssignmentFor(n.Host).Nodes, func(w model.NodeWork) bool { return w.Reservation == id && w.Node == n.Name })
}

func withoutGuard(h *model.Host) { h.EnforcesReach = false }
func withGenomes(h *model.Host)  { h.Shares = genomes }

func readsGenomes(spec api.Spec) api.Spec {
	spec.Shares = []api.ShareMount{{Name: "genomes", Mount: "/data"}}
	return spec
}

func TestClustersCloseAndOpenInEveryState(t *testing.T) {
	for _, state := range []string{"waitlisted", "booked", "provisioning", "active", "parked", "kept"} {
		t.Run(state, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			id := inState(t, r, state)
			want := func(rules string) {
				t.Helper()
				now, v := get(t, r, id), r.FSM.View()
				if now.Nodes[0].Closed != (rules != "[] []") {
					t.Errorf("with %s the frontend is %+v", rules, now.Nodes[0])
				}
				if !now.Running() {
					return
				}
				if wantRules(t, r, id, rules); v.AssignmentVersion(now.Nodes[0].Host) != v.Index() {
					t.Errorf("the gateway is not woken for %s", rules)
				}
			}
			mustChange(t, r, id, api.Change{Reach: &[]string{"192.0.2.0/24"}})
			want("[192.0.2.0/24] [all]")
			setStudio(t, r, api.ProjectSpec{Reach: []string{"192.0.2.7:27000", "198.51.100.1"}})
			want("[192.0.2.7:27000/tcp] [all]")
			mustChange(t, r, id, api.Change{Title: new("its own rule is wider than the project's by now")})
			_, err := change(t, r, id, api.Change{Reach: &[]string{"all"}})
			refusedAs(t, err, api.CodeInvalid, "allows the project: 192.0.2.7:27000/tcp")
			mustChange(t, r, id, api.Change{Reach: &[]string{}})
			want("[192.0.2.7:27000/tcp 198.51.100.1] [all]")
			setStudio(t, r, api.ProjectSpec{Reach: []string{"all"}})
			want("[] []")
			setStudio(t, r, api.ProjectSpec{ReachFrom: reachNone})
			want("[all] [none]")
		})
	}
}

func TestNoClusterIsClosedOnAGatewayThatCannotEnforceIt(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	equip(r, 0, withoutGuard)
	spec := controltest.Spec("exam", 1)
	spec.Reach = reachNone
	refusedFor(t, tryReserve(t, r, spec), "closed clusters")
	id := inState(t, r, "active")
	refusedAs(t, tryStudio(t, r, api.ProjectSpec{Reach: reachNone}), api.CodeConflict, "lab cannot be closed: its frontend is on host h0")
	_, err := r.Control.PlanChange(t.Context(), op, id, api.Change{Reach: &reachNone}, "")
	refusedAs(t, err, api.CodeConflict, "host h0")
	wantRules(t, r, id, "[] []")
}

func TestAClosedFrontendLeavesAGatewayThatStopsEnforcing(t *testing.T) {
	lead(t, controltest.Options{Hosts: 4}, func(t *testing.T, r *controltest.Rig) {
		equip(r, 3, withoutGuard)
		w := &watched{Rig: r, t: t}
		setStudio(t, r, api.ProjectSpec{Reach: reachNone})
		w.id = reserve(t, r, controltest.Spec("lab", 1)).ID
		later := reserve(t, r, specAt("later", 1, at(24*time.Hour, "1h"))).ID
		w.pass(10 * time.Second)
		equip(r, 0, withoutGuard)
		if v := r.FSM.View(); v.AssignmentVersion(controltest.HostID(0)) < w.now().Modified {
			t.Error("the gateway is not woken")
		}
		if w.pass(time.Minute); isAssigned(r, w.id, w.now().Nodes[0]) || !strings.Contains(fmt.Sprint(w.now().Conditions), "h0, which cannot enforce") {
			t.Errorf("the frontend must stop, and a condition say why: %+v", w.now().Conditions)
		}
		equip(r, 3, func(h *model.Host) { h.EnforcesReach = true })
		w.pass(3 * time.Minute)
		if n := w.now().Nodes[0]; n.Host != controltest.HostID(3) || n.State != model.NodeReady || get(t, r, later).Nodes[0].Host != n.Host {
			t.Errorf("the frontends are %+v and %+v", n, get(t, r, later).Nodes[0])
		}
		wantRules(t, r, w.id, "[none] [all]")
		if h, _ := r.FSM.View().Host(controltest.HostID(3)); r.Control.DrainOf(h).Stay == 0 {
			t.Errorf("a drain would move it back: %+v", r.Control.DrainOf(h))
		}
	})
}

func TestAClosedClusterHasNoNetworkCards(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	equip(r, 1, gpus(2))
	spec := gpuSpec("exam", 1, "a100=1", api.Slot{Start: api.StartAsap, For: "4h"})
	spec.Reach = reachNone
	exam := reserve(t, r, spec)
	equip(r, 1, func(h *model.Host) { h.Devices[1].Card = true })
	if isAssigned(r, exam.ID, exam.Nodes[1]) {
		t.Error("a worker runs although its pool has got a card")
	}
	spec.Name = "second"
	refusedAs(t, tryReserve(t, r, spec), api.CodeInvalid, "no network cards")
	if mustChange(t, r, exam.ID, api.Change{Reach: &[]string{}}); !isAssigned(r, exam.ID, exam.Nodes[1]) {
		t.Error("the worker of an open cluster does not run")
	}
	refusedAs(t, tryStudio(t, r, api.ProjectSpec{ReachFrom: reachNone}), api.CodeConflict, "cluster exam")
}

func TestOpeningsAndExtraDatesAreAsClosedAsTheirCourse(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		mustChange(t, s.Rig, s.course().Dates[0].ID, api.Change{Reach: &[]string{"192.0.2.0/24"}, ReachFrom: &reachNone})
		setStudio(t, s.Rig, api.ProjectSpec{Reach: []string{"192.0.2.7", "198.51.100.1"}})
		s.open(false)
		wantRules(t, s.Rig, s.id, "[192.0.2.7] [none]")
		date, err := s.Control.AddDate(t.Context(), teacher, s.series, api.DateRequest{Start: "2000-01-01T12:00"})
		if s.must(err); !slices.Equal(date.Spec.ReachFrom, reachNone) {
			t.Errorf("the extra date has %+v", date.Spec)
		}
	})
}

func TestEachNodeIsOnAHostWithItsShares(t *testing.T) {
	lead(t, controltest.Options{Hosts: 4}, func(t *testing.T, r *controltest.Rig) {
		spec := readsGenomes(controltest.Spec("lab", 2))
		spec.Workers[0].UpTo = 6
		refusedAs(t, tryReserve(t, r, spec), api.CodeInvalid, "granted to project studio: there is none")
		setStudio(t, r, api.ProjectSpec{Shares: genomes})
		refusedFor(t, tryReserve(t, r, spec), "share genomes")
		refusedAs(t, tryReserve(t, r, spec), api.CodeNoFit, "no host offers that now")
		equip(r, 3, withGenomes)
		w := &watched{Rig: r, t: t, id: reserve(t, r, spec).ID}
		w.pass(10 * time.Second)
		mustChange(t, r, w.id, api.Change{Workers: map[string]int{"compute": 3}})
		w.pass(10 * time.Second)
		w.wantExtras("jobs 1 5 0 0 0 1800", 2)

		// A file system that hangs for a while costs no node its place, and keeps no other cluster away.
		equip(r, 0, withGenomes)
		equip(r, 3, func(h *model.Host) { h.Shares = nil })
		w.pass(time.Minute)
		a := r.FSM.View().AssignmentFor(controltest.HostID(3))
		if len(a.Nodes) != 6 || !slices.Equal(a.Clusters[w.id].Shares, spec.Shares) {
			t.Errorf("the host has %d nodes with %v", len(a.Nodes), a.Clusters[w.id].Shares)
		}
		if got := workerHosts(*reserve(t, r, controltest.Spec("other", 46))); !strings.Contains(got, "3") {
			t.Errorf("the workers of another cluster are on %s", got)
		}
		if n, v := &w.now().Nodes[1], r.FSM.View(); !strings.Contains(v.WhyNotLive(n), "shares") {
			t.Errorf("it does not migrate because %q", v.WhyNotLive(n))
		}
		spec.Name, spec.Rolls, spec.Workers[0].UpTo = "old", []string{"base@1.3"}, 0
		refusedAs(t, tryReserve(t, r, spec), api.CodeInvalid, "cannot mount shares")
	})
}

func TestAClusterIsDegradedWhileANodeCannotReadItsShare(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	equip(r, 0, withGenomes)
	setStudio(t, r, api.ProjectSpec{Shares: genomes})
	id := reserve(t, r, readsGenomes(controltest.Spec("lab", 1))).ID
	r.Settle()
	r.ReportNodes(func(o *model.Object) { o.ShareTrouble = "it has lost the share" })
	if got := fmt.Sprint(get(t, r, id).Conditions); !strings.Contains(got, "compute-0: it has lost the share") {
		t.Errorf("the conditions are %s", got)
	}
	r.ReportNodes(func(*model.Object) {})
	events := r.FSM.View().LastEvents(100, func(e *model.Event) bool { return strings.HasPrefix(e.Kind, "reservation.degraded") })
	if left := get(t, r, id).Conditions; len(left) > 0 || len(events) != 2 {
		t.Errorf("afterwards the conditions are %v, and the events %v", left, events)
	}
}

func TestARevokedShareGoesOrIsRefused(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	equip(r, 0, withGenomes)
	setStudio(t, r, api.ProjectSpec{Shares: genomes})
	lab, later := reserve(t, r, readsGenomes(controltest.Spec("lab", 1))).ID, reserve(t, r, readsGenomes(specAt("later", 1, at(24*time.Hour, "1h")))).ID
	r.Settle()
	step(t, r)
	held, err := r.Control.Offers(t.Context(), teacher, api.OfferRequest{Spec: readsGenomes(controltest.Spec("offered", 1)), Hold: "5m"})
	if err != nil {
		t.Fatal(err)
	}
	revoke := api.ProjectSpec{Shares: []string{}}
	refusedAs(t, tryStudio(t, r, revoke), api.CodeConflict, "lab runs with the share genomes")
	if _, err := r.Control.Park(t.Context(), op, lab, api.ParkRequest{For: "5d"}); err != nil {
		t.Fatal(err)
	}
	refusedAs(t, tryStudio(t, r, revoke), api.CodeConflict, "lab runs")
	r.Settle()
	setStudio(t, r, revoke)
	for _, id := range []string{lab, later} {
		if now := get(t, r, id); now.Spec.Shares != nil || now.Nodes[1].Kinds() != nil {
			t.Errorf("%s keeps %v and needs %v", now.Name, now.Spec.Shares, now.Nodes[1].Kinds())
		}
	}
	_, err = r.Control.TakeOffer(t.Context(), teacher, held.Items[0].ID, "")
	refusedAs(t, err, api.CodeInvalid, "granted")
}
