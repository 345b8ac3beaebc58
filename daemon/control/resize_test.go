package control_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	amounts "vcn/internal/calendar"
	"vcn/internal/caller"
)

func frontendCores(cpus int) api.Change { return api.Change{Frontend: &api.NodeShape{CPUs: cpus}} }

// wantFrontendCores fails unless the frontend's host is told to run it with some cores, and the calendar has some for it.
func wantFrontendCores(t *testing.T, r *controltest.Rig, id string, runs, books int) {
	t.Helper()
	v, res := r.FSM.View(), booked(t, r, id)
	told, held := 0, 0
	for _, b := range v.BookingsOf(id) {
		held += int(b.Amounts[amounts.Cores])
	}
	for _, n := range res.Nodes[1:] {
		held -= n.CPUs
	}
	for _, n := range v.AssignmentFor(res.Nodes[0].Host).Nodes {
		if n.Frontend && n.Reservation == id {
			told = n.CPUs
		}
	}
	if told != runs || held != books {
		t.Errorf("the frontend is to run with %d cores and books %d, want %d and %d", told, held, runs, books)
	}
	if err := fsm.CheckInvariants(v); err != nil {
		t.Error(err)
	}
}

func powerFrontend(t *testing.T, r *controltest.Rig, id, action string) {
	t.Helper()
	if _, err := r.Control.Power(t.Context(), caller.Caller{Name: "op", Grants: operators}, id, power(action, api.FrontendName)); err != nil {
		t.Fatal(err)
	}
}

func TestRunningFrontendBooksTheLargerSizeUntilItHasRestarted(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	if n := mustChange(t, r, id, frontendCores(4)).Nodes[0]; n.Power != (model.Power{}) || n.State != model.NodeReady {
		t.Errorf("the change has restarted it: %+v", n)
	}
	r.Settle()
	wantFrontendCores(t, r, id, 1, 4)
	powerFrontend(t, r, id, api.PowerRestart)
	r.Settle()
	wantFrontendCores(t, r, id, 4, 4)

	mustChange(t, r, id, frontendCores(2))
	wantFrontendCores(t, r, id, 4, 4)
	powerFrontend(t, r, id, api.PowerRestart)
	r.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.State = model.ObjStopping
		}
	})
	wantFrontendCores(t, r, id, 2, 4)
	r.Settle()
	wantFrontendCores(t, r, id, 2, 2)
}

func TestResizeCanBeTakenBack(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	mustChange(t, r, id, frontendCores(4))
	if n := mustChange(t, r, id, frontendCores(1)).Nodes[0]; n.AwaitsResize() {
		t.Errorf("it still awaits %+v", n.NextSize)
	}
	powerFrontend(t, r, id, api.PowerRestart)
	wantFrontendCores(t, r, id, 1, 1)
}

func TestStoppedFrontendIsResizedAtOnce(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Frontend.CPUs = 4
	id := reserve(t, r, spec).ID
	r.Settle()
	powerFrontend(t, r, id, api.PowerStop)
	r.Settle()
	mustChange(t, r, id, frontendCores(2))
	wantFrontendCores(t, r, id, 2, 2)
}

func refusedGrowth(t *testing.T, r *controltest.Rig, id string, cpus int, code api.Code, words ...string) *api.Problem {
	t.Helper()
	_, err := change(t, r, id, frontendCores(cpus))
	p := problem(t, err, code)
	said := p.Detail + "\n" + strings.Join(p.Reasons, "\n") + "\n" + p.Next
	for _, want := range words {
		if !strings.Contains(said, want) {
			t.Errorf("the refusal lacks %q:\n%s", want, said)
		}
	}
	return p
}

func TestRefusedGrowthSaysWhatIsInTheWayAndWhereThereIsRoom(t *testing.T) {
	r := controltest.New(t, controltest.Options{Hosts: 4, CPUs: 4})
	const spare = 3 // the other gateway
	r.Apply(fsm.HostCordon{Host: controltest.HostID(spare), Reason: "not yet"})
	id := reserve(t, r, controltest.Spec("lab", 1)).ID
	other := controltest.Spec("other", 1)
	other.Frontend.CPUs, other.Slot.For = 2, "2h"
	reserve(t, r, other)
	r.Settle()
	if p := refusedGrowth(t, r, id, 3, api.CodeNoFit, "its host h0 has no room", "other of project studio holds it", "ask again at"); strings.Contains(p.Next, "park") {
		t.Errorf("no other host has room, and it says %q", p.Next)
	}
	refusedGrowth(t, r, id, 4, api.CodeNoFit, "short of 2 cores", "ask again at") // its own core is not in its way
	refusedGrowth(t, r, id, 5, api.CodeNoFit, "no host is that large")

	r.Apply(fsm.HostCordon{Host: controltest.HostID(spare), Off: true})
	refusedGrowth(t, r, id, 3, api.CodeNoFit, "host h3 has room: park")

	r.Apply(fsm.HostCordon{Host: controltest.HostID(0), Reason: "a fan"})
	refusedGrowth(t, r, id, 2, api.CodeConflict, "its host h0 is cordoned")
}

func TestGrowthFitsWhenItsRefusalSaysThatExtraWorkersEnd(t *testing.T) {
	elastic(t, 20, func(t *testing.T, w *watched) {
		w.says("jobs 20 1 0 0 0 1800")
		p := refusedGrowth(t, w.Rig, w.id, 3, api.CodeNoFit, "extra workers", "unless extra workers are prolonged")
		_, text, _ := strings.Cut(p.Next, "ask again at ")
		text, _, _ = strings.Cut(text, ": ")
		at, err := time.Parse(time.RFC3339, text)
		if err != nil || time.Until(at) > time.Hour {
			t.Fatalf("it fits at %q: %v", text, err)
		}
		w.queue = ""
		w.pass(time.Until(at))
		mustChange(t, w.Rig, w.id, frontendCores(3))
	})
}

func TestResizeIsChargedFromTheChangeOnAndAShrinkUntilTheRestart(t *testing.T) {
	withBudgets(t, "", func(t *testing.T, s thrifty) {
		s.set("60h/month")
		s.price(time.Time{}, "EUR", "cores=1")
		s.book(spenderAna, tenCores("a", "01-02T00", "4h"))
		s.passTo(in2000("01-02T01"))
		res, _ := s.FSM.View().ReservationByName("studio", "a")
		had := res.Nodes[0].CPUs
		_, err := s.Control.Change(t.Context(), spenderAna, res.ID, frontendCores(had+7), "")
		if p := problem(t, err, api.CodeNoFit); p.Limit == "" {
			t.Errorf("21 more hours are refused with %+v", p)
		}
		plan, err := s.Control.PlanChange(t.Context(), spenderAna, res.ID, frontendCores(had+2), "")
		if s.ok(err); plan.Cost.Money.String() != "6.00 EUR" {
			t.Errorf("two cores for three hours cost %+v", plan.Cost)
		}
		mustChange(t, s.Rig, res.ID, frontendCores(had+2))
		s.passTo(in2000("01-02T02"))
		powerFrontend(t, s.Rig, res.ID, api.PowerRestart)
		s.Settle()
		mustChange(t, s.Rig, res.ID, frontendCores(had))
		s.passTo(in2000("01-02T03"))
		powerFrontend(t, s.Rig, res.ID, api.PowerRestart)
		s.passTo(in2000("01-03T00"))
		if got := s.usage().Cost.String(); got != "44.00 EUR" {
			t.Errorf("ten cores for four hours and two for two cost %s", got)
		}
	})
}
