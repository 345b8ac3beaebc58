package fsm

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// power is a command for nodes of the lab.
func power(action string, nodes ...string) NodePower {
	return NodePower{ID: "r1", Action: action, Nodes: nodes, By: "op"}
}

func (w *world) nodeIs(name, state string) model.Node {
	w.t.Helper()
	r := w.get("r1")
	n, ok := nodeNamed(&r, name)
	if !ok || n.State != state {
		w.t.Fatalf("%s is %+v, want %s", name, n, state)
	}
	return *n
}

// work is what the host of compute-1 is told of it.
func (w *world) workOf(host, node string) model.NodeWork {
	w.t.Helper()
	for _, n := range w.f.View().AssignmentFor(host).Nodes {
		if n.Node == node {
			return n
		}
	}
	w.t.Fatalf("%s is told nothing of %s", host, node)
	return model.NodeWork{}
}

// says has a host report one state of its node, having seen all or nothing new.
func (w *world) says(host, state string, seen bool) {
	w.t.Helper()
	rep := w.obedient(host)
	if !seen {
		before, _ := w.f.View().HostStatus(host)
		rep.Applied = before.Applied
	}
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindNode {
			rep.Objects[i].State = state
		}
	}
	w.must(rep)
}

func TestNodeThatRestartsIsNotReadyBeforeItsHostHasSeenToIt(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerRestart, "compute-1"))
	if n := w.workOf("c", "compute-1"); n.Restarts != 1 || n.Off || n.Cut || n.Generation != 1 {
		t.Errorf("its host is told %+v", n)
	}
	if n := w.nodeIs("compute-1", model.NodeStopping); n.Message != "restarted by op" {
		t.Errorf("its message is %q", n.Message)
	}
	w.says("c", model.ObjReady, false) // an old word
	w.nodeIs("compute-1", model.NodeStopping)
	w.says("c", model.ObjStopping, true)
	w.nodeIs("compute-1", model.NodeStopping)
	w.says("c", model.ObjBooting, true)
	w.nodeIs("compute-1", model.NodeBooting)
	if r := w.get("r1"); len(r.Conditions) > 0 {
		t.Errorf("a restart is no failure: %+v", r.Conditions)
	}
	w.says("c", model.ObjReady, true)
	if n := w.nodeIs("compute-1", model.NodeReady); n.Power.Index != 0 || !n.Power.BackBy.IsZero() {
		t.Errorf("it is back, and %+v", n.Power)
	}
	for _, e := range w.f.View().Events(0, 1000, "r1") {
		if e.Kind == "reservation.degraded" {
			t.Errorf("event %+v", e)
		}
	}
	if e := w.f.View().Events(0, 1000, "r1"); !slices.ContainsFunc(e, func(e model.Event) bool {
		return e.Kind == "node.restart" && e.Host == "c" && e.Message() == "In cluster lab, node compute-1 was restarted by op."
	}) {
		t.Errorf("no event says who restarted it: %+v", e)
	}
}

func TestNodeThatDoesNotComeBackIsMissedAfterAWhile(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerRestart, "compute-1"))
	w.says("c", model.ObjBooting, true)
	w.pass(model.RestartMax - time.Minute)
	if r := w.get("r1"); len(r.Conditions) > 0 {
		t.Fatalf("too early: %+v", r.Conditions)
	}
	w.pass(2 * time.Minute)
	if r := w.get("r1"); len(r.Conditions) != 1 || r.Conditions[0].Message != "compute-1 is booting" {
		t.Errorf("conditions are %+v", r.Conditions)
	}
}

func TestStoppedNodeStaysOffAndSaysWhoStoppedIt(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerStop, "compute-0", "compute-1"))
	w.work(2, abc...)
	if n := w.nodeIs("compute-1", model.NodeStopped); n.Message != "stopped by op" {
		t.Errorf("its message is %q", n.Message)
	}
	degraded := w.get("r1").Conditions
	if len(degraded) != 1 || degraded[0].Message != "compute-0 was stopped by op; compute-1 was stopped by op" {
		t.Errorf("conditions are %+v", degraded)
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostDead}) // the host restarts
	w.nodeIs("compute-1", model.NodeLost)
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	w.work(2, abc...)
	w.nodeIs("compute-1", model.NodeStopped)
	if n := w.workOf("c", "compute-1"); !n.Off {
		t.Errorf("its host is told %+v", n)
	}

	before := w.f.View().AssignmentFor("c").Version
	w.must(power(api.PowerStop, "compute-1")) // nothing new
	if now := w.f.View().AssignmentFor("c").Version; now != before {
		t.Errorf("stopped twice, the assignment went from version %d to %d", before, now)
	}
	w.must(power(api.PowerStart, "compute-0", "compute-1"))
	w.nodeIs("compute-1", model.NodeStarting)
	if n := w.workOf("c", "compute-1"); n.Off || n.Restarts != 1 {
		t.Errorf("its host is told %+v", n)
	}
	w.work(2, abc...)
	w.nodeIs("compute-1", model.NodeReady)
	if r := w.get("r1"); len(r.Conditions) > 0 {
		t.Errorf("conditions are %+v", r.Conditions)
	}
}

// TestNodeThatIsStillPoweringOffIsOffBeforeItStarts: its host would take one that runs for
// one that has started.
func TestNodeThatIsStillPoweringOffIsOffBeforeItStarts(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerStop, "compute-1"))
	w.says("c", model.ObjStopping, true)
	w.nodeIs("compute-1", model.NodeStopping)
	w.must(power(api.PowerStart, "compute-1"))
	if n := w.workOf("c", "compute-1"); n.Off || n.Restarts != 1 {
		t.Errorf("its host is told %+v", n)
	}
	w.says("c", model.ObjReady, false)
	w.nodeIs("compute-1", model.NodeStopping)
}

func TestStopWithoutAskingOvertakesOneThatAsks(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerStop, "compute-1"))
	c := power(api.PowerStop, "compute-1")
	c.Now = true
	w.must(c)
	if n := w.workOf("c", "compute-1"); !n.Off || !n.Cut {
		t.Errorf("its host is told %+v", n)
	}
	w.work(1, "c")
	if n := w.nodeIs("compute-1", model.NodeStopped); n.Message != "cut off by op" {
		t.Errorf("its message is %q", n.Message)
	}
}

func TestPowerIsRefusedWhereItMeansNothing(t *testing.T) {
	leave := func(w *world) {
		r := w.get("r1")
		c := unchanged(&r)
		c.Leave = []Leave{{Node: "compute-1"}}
		w.must(c)
	}
	for name, c := range map[string]struct {
		before func(w *world)
		cmd    NodePower
		want   error
		says   string
	}{
		"a leaving node":    {leave, power(api.PowerRestart, "compute-0", "compute-1"), ErrState, "compute-1 is leaving lab"},
		"a parked cluster":  {func(w *world) { w.must(ReservationPark{ID: "r1", For: time.Hour}); w.work(3, abc...) }, power(api.PowerStart, "compute-1"), ErrState, "lab is parked"},
		"an ending cluster": {func(w *world) { w.must(ReservationRelease{ID: "r1"}) }, power(api.PowerRestart, "compute-1"), ErrState, "lab is ending"},
		"an ended cluster":  {func(w *world) { w.must(ReservationRelease{ID: "r1"}); w.work(3, abc...) }, power(api.PowerRestart, "compute-1"), ErrState, "lab is ended"},
		"no such node":      {nil, power(api.PowerRestart, "compute-0", "compute-7"), ErrInvalid, "compute-7"},
		"a node twice":      {nil, power(api.PowerRestart, "compute-0", "compute-0"), ErrInvalid, "twice"},
		"no node":           {nil, power(api.PowerRestart), ErrInvalid, "0 nodes"},
		"no such action":    {nil, power("reset", "compute-0"), ErrInvalid, "reset"},
		"no reservation":    {nil, NodePower{ID: "r9", Action: api.PowerStop, Nodes: []string{"frontend"}}, ErrNotFound, "r9"},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := running(t)
			if c.before != nil {
				c.before(w)
			}
			if res := w.do(c.cmd); !errors.Is(res.Err, c.want) || !strings.Contains(res.Err.Error(), c.says) {
				t.Errorf("%v, want %v with %q", res.Err, c.want, c.says)
			}
		})
	}
}

func TestNodesAreStoppedOnlyOnceTheyHaveBeenReady(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	if res := w.do(power(api.PowerStop, "compute-1")); !errors.Is(res.Err, ErrState) {
		t.Errorf("stopped while provisioning: %v", res.Err)
	}
	w.must(power(api.PowerRestart, "compute-1")) // it may hang
	w.work(3, abc...)
	r := w.state("r1", api.StateActive)
	c := unchanged(&r)
	n := testNode(3, "c", "b", 1)
	c.Nodes = append(c.Nodes, n)
	c.Binding = binding(&model.Reservation{ID: "r1", Modified: r.Modified, Nodes: []model.Node{n}})
	w.must(c)
	if res := w.do(power(api.PowerStop, "compute-2")); !errors.Is(res.Err, ErrState) || !strings.Contains(res.Err.Error(), "compute-2 is joining lab") {
		t.Errorf("stopped while joining: %v", res.Err)
	}
}

func TestPowerIsForgottenWithTheRunOfTheCluster(t *testing.T) {
	for name, then := range map[string]func(w *world){
		"parked and resumed": func(w *world) {
			w.must(ReservationPark{ID: "r1", For: time.Hour})
			w.work(3, abc...)
			r := w.state("r1", api.StateParked)
			c := resumeOf(&r, w.now, 0, time.Hour)
			b := binding(&r)
			c.Bind = &b
			w.must(c)
		},
		"installed anew": func(w *world) {
			r := w.get("r1")
			c := unchanged(&r)
			for i := range c.Nodes {
				c.Nodes[i].Volume = ""
			}
			c.Reinstall, c.Binding = true, binding(&model.Reservation{ID: "r1", Modified: r.Modified, Nodes: c.Nodes})
			w.must(c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := running(t)
			w.must(power(api.PowerStop, "frontend", "compute-1"))
			w.work(1, abc...)
			then(w)
			w.work(3, abc...)
			w.state("r1", api.StateActive)
			w.nodeIs("frontend", model.NodeReady)
			w.nodeIs("compute-1", model.NodeReady)
		})
	}
}

func TestRestartUnderItsKeyIsDoneOnce(t *testing.T) {
	w, _ := running(t)
	c := power(api.PowerRestart, "compute-1")
	c.Key, c.RequestHash = "k", []byte("h")
	w.must(c)
	if res := w.must(c); res.Reservation == nil || w.workOf("c", "compute-1").Restarts != 1 {
		t.Errorf("repeated, it answers %+v and its host is told %+v", res.Reservation, w.workOf("c", "compute-1"))
	}
	c.RequestHash = []byte("other")
	if res := w.do(c); !errors.Is(res.Err, ErrKeyReused) {
		t.Errorf("another request under the key: %v", res.Err)
	}
}
