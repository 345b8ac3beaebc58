package fsm

import (
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

// alike has hosts between which nodes migrate.
func alike(t *testing.T) (w *world, id string) {
	w, id = drainable(t)
	for _, name := range []string{"a", "b", "c"} {
		h := testHost(name, api.ClassGateway, api.ClassCompute, api.ClassStorage)
		h.Platform = "epyc"
		w.must(HostRegister{h})
	}
	w.work(2, "a", "b", "c")
	return w, id
}

// migrate lets the worker begin to migrate from c to a.
func (w *world) migrate(id string) {
	w.must(HostDrain{Host: "c", Reason: "a fan is loud"})
	w.must(NodesMove{Reservation: id, Modified: w.get(id).Modified, Why: "w", Moves: []NodeMove{{Node: "compute-0", Host: "a", User: "u", Secret: "0123456789abcdef"}}})
}

func (w *world) workerOn(host string) model.NodeWork {
	for _, n := range w.f.View().AssignmentFor(host).Nodes {
		if n.Node == "compute-0" {
			return n
		}
	}
	return model.NodeWork{}
}

func TestMigratedNodeGoesOnOnlyWhenItsOldHostIsCutOff(t *testing.T) {
	w, id := alike(t)
	w.migrate(id)
	access := func() []model.AccessWork { return w.f.View().AssignmentFor("b").Volumes[0].Access }
	if a := access(); len(a) != 2 || a[0].Next || !a[1].Next || w.workerOn("a").Run || w.workerOn("a").Secret != a[1].Secret {
		t.Fatalf("its disk admits %+v, and its new host is told %+v", a, w.workerOn("a"))
	}
	if r := w.get(id); !strings.Contains(r.Notices[0].Text, "move to other hosts while they run") || len(w.f.View().AssignmentFor("a").Clusters[id].Drain) > 0 {
		t.Errorf("it is drained, or its users are told %+v", r.Notices)
	}
	w.work(1, "b", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeReady || n.Host != "c" || !w.workerOn("a").Run {
		t.Fatalf("while its memory is copied it is %+v", n)
	}
	w.work(1, "a")
	if n, a := w.workerOn("a"), access(); n.Run || !n.Migration.Switched || w.workerOn("c").Node != "" || len(a) != 1 || a[0].Secret != n.Secret {
		t.Fatalf("after the switch its disk admits %+v, and its new host is told %+v", a, n)
	}
	if c := w.get(id).Conditions; len(c) > 0 {
		t.Errorf("the cluster is %+v", c)
	}
	w.work(1, "b", "a", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeReady || n.Host != "a" || n.Generation != 2 || n.Evict || n.Migration != nil || n.Power != (model.Power{}) {
		t.Errorf("in the end it is %+v", n)
	}
}

func TestMigrationThatIsGivenUpNeverSwitches(t *testing.T) {
	for name, command := range map[string]func(id string) Command{
		"the drain is cancelled":   func(string) Command { return HostDrain{Host: "c", Off: true} },
		"the old host is lost":     func(string) Command { return HostStatusSet{Host: "c", Status: model.HostDead} },
		"the new host is lost":     func(string) Command { return HostStatusSet{Host: "a", Status: model.HostDead} },
		"the storage host is lost": func(string) Command { return HostStatusSet{Host: "b", Status: model.HostDead} },
		"the cluster is released":  func(id string) Command { return ReservationRelease{ID: id} },
		"the node is restarted": func(id string) Command {
			return NodePower{ID: id, Nodes: []string{"compute-0"}, Action: api.PowerRestart}
		},
	} {
		w, id := alike(t)
		w.migrate(id)
		w.work(1, "b")
		arrived := w.obedient("a")
		w.must(command(id))
		w.must(arrived)
		if n := w.get(id).Nodes[1]; n.Host != "c" || n.Migration != nil || n.Cold || w.workerOn("a").Node != "" {
			t.Errorf("%s: it is %+v", name, n)
		}
	}
}

func TestLateReportOfAnEarlierMigrationSwitchesNothing(t *testing.T) {
	w, id := alike(t)
	w.migrate(id)
	w.work(1, "b")
	arrived := w.obedient("a")
	w.must(HostDrain{Host: "c", Off: true})
	w.migrate(id)
	w.must(arrived)
	if n := w.get(id).Nodes[1]; n.Host != "c" || n.Destination() != "a" {
		t.Errorf("it is %+v", n)
	}
}

func TestNodeThatCannotMigrateIsDrained(t *testing.T) {
	w, id := alike(t)
	w.migrate(id)
	w.work(1, "b")
	rep := w.obedient("a")
	rep.Objects[slices.IndexFunc(rep.Objects, func(o model.Object) bool { return o.State == model.ObjArrived })].State = model.ObjFailed
	w.must(rep)
	if n := w.get(id).Nodes[1]; n.Power.Off || !n.Evict || !n.Cold || len(w.f.View().AssignmentFor("a").Clusters[id].Drain) != 1 {
		t.Fatalf("it is %+v", n)
	}
	w.work(3, "a", "b", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeStopped || n.Migration != nil {
		t.Errorf("without jobs it is %+v", n)
	}
}

func TestOnlyReadyNodesMigrateAndOnlyBetweenLikeHosts(t *testing.T) {
	for name, c := range map[string]struct {
		change func(w *world, id string)
		live   bool
	}{
		"all hosts are alike":                {func(*world, string) {}, true},
		"another host has another processor": {func(w *world, _ string) { w.must(HostRegister{testHost("b", api.ClassCompute, api.ClassStorage)}) }, false},
		"it boots": {func(w *world, id string) {
			w.must(NodePower{ID: id, Nodes: []string{"compute-0"}, Action: api.PowerRestart})
		}, false},
	} {
		w, id := alike(t)
		c.change(w, id)
		w.must(HostDrain{Host: "c", Reason: "a fan is loud"})
		if n := w.get(id).Nodes[1]; w.f.View().AwaitsDestination(&n) != c.live {
			t.Errorf("%s: it is %+v", name, n)
		}
	}
}

func TestNodeRestartsIfAHostIsKnownToHaveOtherMicrocode(t *testing.T) {
	for revision, live := range map[string]bool{"microcode 1": true, "": true, "microcode 2": false} {
		w, id := alike(t)
		for name, r := range map[string]string{"a": revision, "c": "microcode 1"} {
			h := testHost(name, api.ClassGateway, api.ClassCompute, api.ClassStorage)
			h.Platform, h.Revision = "epyc", r
			w.must(HostRegister{h})
		}
		v, n := w.f.View(), &w.get(id).Nodes[1]
		if why := v.WhyNotLive(n); v.MovesLive(n) != live || strings.Contains(why, "microcode 2") == live {
			t.Errorf("beside a host with %q it moves live: %v (%s)", revision, v.MovesLive(n), why)
		}
	}
}

func TestNodeRestartsBetweenHostsOfTwoSystemsAndSaysSo(t *testing.T) {
	w, id := alike(t)
	for name, system := range map[string]string{"a": "debian-13", "c": "debian-12"} {
		h := testHost(name, api.ClassGateway, api.ClassCompute, api.ClassStorage)
		h.Platform, h.System = "epyc with the QEMU of "+system, system
		w.must(HostRegister{h})
	}
	v, n := w.f.View(), &w.get(id).Nodes[1]
	if why := v.WhyNotLive(n); v.MovesLive(n) || why != "host host-c runs debian-12, and host-a runs debian-13" {
		t.Errorf("it moves live: %v (%s)", v.MovesLive(n), why)
	}
}

func TestMigrationNeitherBeginsNorGoesOnToAHostThatDoesNotFit(t *testing.T) {
	w, id := alike(t)
	offer := func(name, processor string) {
		h := testHost(name, api.ClassGateway, api.ClassCompute, api.ClassStorage)
		h.Platform, h.GuestCPU.Processor = processor, processor
		w.must(HostRegister{h})
	}
	offer("c", "epyc")
	w.migrate(id)
	offer("a", "xeon")
	if n := w.get(id).Nodes[1]; !w.f.View().AwaitsDestination(&n) {
		t.Fatalf("after its new host has changed it is %+v", n)
	}
	move := NodeMove{Node: "compute-0", Host: "a", User: "u", Secret: "0123456789abcdef"}
	w.refusedWith(ErrState, NodesMove{Reservation: id, Modified: w.get(id).Modified, Moves: []NodeMove{move}})
}
