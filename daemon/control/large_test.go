package control_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// hanging lets hosts report that some nodes boot, and all others are ready.
func hanging(r *controltest.Rig, message string, nodes ...string) {
	for range 5 {
		r.ReportNodes(func(o *model.Object) {
			if slices.Contains(nodes, o.Node) {
				o.State, o.Message = model.ObjBooting, message
			}
		})
	}
}

func passes(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func eventsOf(r *controltest.Rig, kind string) (texts []string) {
	for _, e := range r.FSM.View().LastEvents(1000, func(e *model.Event) bool { return strings.HasPrefix(e.Kind, kind) }) {
		texts = append(texts, e.Message())
	}
	return texts
}

func TestWorkersStartAfterTheirFrontend(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 2)).ID
		for range 5 {
			r.ReportNodes(func(o *model.Object) {
				if o.State = model.ObjWorking; o.Node != api.FrontendName {
					t.Fatalf("%s may start before its frontend runs", o.Node)
				}
			})
		}
		hanging(r, "", api.FrontendName)
		if n := nodeOf(get(t, r, id), "compute-1"); n.State != model.NodeReady {
			t.Errorf("while the frontend boots, compute-1 is %s", n.State)
		}
	})
}

func TestANodeThatWaitsForItsTurnSaysSo(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		id, why := reserve(t, r, controltest.Spec("lab", 2)).ID, "other nodes of its host boot first"
		for range 5 {
			r.ReportNodes(func(o *model.Object) {
				if o.Node == "compute-1" {
					o.State, o.Message = model.ObjWaiting, why
				}
			})
		}
		if n := nodeOf(get(t, r, id), "compute-1"); n.State != model.NodeStarting || n.Message != why {
			t.Errorf("it is %s: %s", n.State, n.Message)
		}
	})
}

func TestWorkerThatHangsIsRestartedThenReplacedThenGivenUp(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 3)).ID
		hang := func(message string) model.Node {
			hanging(r, message, api.FrontendName, "compute-1")
			return nodeOf(get(t, r, id), "compute-1")
		}
		first := hang("")
		for _, progress := range []string{"one", "two"} {
			if passes(model.StallAfter - time.Second); hang(progress).Power.Restarts > 0 {
				t.Fatal("a node that makes progress is restarted")
			}
		}
		if passes(model.StallAfter + time.Second); hang("").Power.Restarts != 1 || hang("").Volume != first.Volume {
			t.Fatalf("after the first stall: %+v", hang(""))
		}
		if passes(model.StallAfter + time.Second); hang("").Volume == first.Volume || hang("").Generation != first.Generation+1 {
			t.Fatalf("after the second stall: %+v", hang(""))
		}
		passes(3 * model.StallAfter)
		res := get(t, r, id)
		if len(res.Conditions) != 1 || res.Conditions[0].Message != "compute-1 does not boot" || len(eventsOf(r, "node.stalled")) != 1 {
			t.Errorf("after the third stall: %+v, %q", res.Conditions, eventsOf(r, "node.stalled"))
		}
		if front := res.Nodes[0]; front.Power.Restarts > 0 {
			t.Error("the frontend, which only waited for the worker, was restarted")
		}
		r.Settle()
		if res = get(t, r, id); res.State != api.StateActive || len(res.Conditions) > 0 || !res.StallAt.IsZero() {
			t.Errorf("once the node has come, the cluster is %s, %+v", res.State, res.Conditions)
		}
	})
}

func TestDisksThatWereUsedAreNeverReplacedForAStall(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		op, id := caller.Caller{Name: "op"}, reserve(t, r, controltest.Spec("lab", 1)).ID
		r.Settle()
		was := get(t, r, id)
		if _, err := r.Control.Park(t.Context(), op, id, api.ParkRequest{}); err != nil {
			t.Fatal(err)
		}
		settle(r, 6)
		if _, err := r.Control.Resume(t.Context(), op, id, api.Slot{Start: api.StartAsap, For: "2h"}); err != nil {
			t.Fatal(err)
		}
		for range 4 {
			passes(time.Second)
			hanging(r, "", api.FrontendName, "compute-0")
			passes(model.StallAfter)
		}
		for i, n := range get(t, r, id).Nodes {
			if n.Volume != was.Nodes[i].Volume || n.Power.Restarts != 2 || !n.DoesNotBoot() {
				t.Errorf("%s is %+v: want it restarted twice, with its disk", n.Name, n)
			}
		}
	})
}

func TestLargeClusterIsReadyWithMinWorkersAndTellsOnlyTheExceptions(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		spec := controltest.Spec("farm", 40)
		spec.MinWorkers, spec.Workers[0].CPUs = 37, 1
		id := reserve(t, r, spec).ID
		if hanging(r, "", "compute-3", "compute-4", "compute-5", "compute-9"); get(t, r, id).State != api.StateProvisioning {
			t.Fatal("36 workers are enough")
		}
		hanging(r, "", "compute-3", "compute-4", "compute-5")
		if res, told := get(t, r, id), eventsOf(r, "reservation.ready"); res.State != api.StateActive || len(res.Conditions) > 0 || !strings.Contains(told[0], "38 of 41 nodes") {
			t.Fatalf("with 37 workers it is %s, %+v: %q", res.State, res.Conditions, told)
		}
		if told := eventsOf(r, "node."); slices.ContainsFunc(told, func(s string) bool { return strings.Contains(s, "compute") }) {
			t.Errorf("workers have events for their way up: %q", told)
		}
		passes(model.StallAfter + time.Second)
		if told := eventsOf(r, "node.restart"); len(told) != 1 || !strings.HasPrefix(told[0], "The boot of nodes compute-[3-5] of cluster farm has made no progress for 5m") {
			t.Errorf("the restarts are told as %q", told)
		}
		if r.Settle(); len(eventsOf(r, "node.joined")) != 3 {
			t.Errorf("these have joined: %q", eventsOf(r, "node.joined"))
		}
	})
}

// localWorker starts a cluster whose workers have local disks. It returns a worker on a host that the frontend does not need.
func localWorker(t *testing.T, r *controltest.Rig) (id string, worker model.Node) {
	t.Helper()
	spec := controltest.Spec("lab", 5)
	spec.Workers[0].Disks = api.DisksLocal
	id = reserve(t, r, spec).ID
	settle(r, 5)
	res := get(t, r, id)
	return id, res.Nodes[slices.IndexFunc(res.Nodes, func(n model.Node) bool { return n.Host != res.Nodes[0].Host && n.Host != res.Nodes[0].Storage })]
}

func TestWorkerWithALocalDiskGetsANewOneWhenItLeavesItsHost(t *testing.T) {
	for how, leave := range map[string]func(*testing.T, *controltest.Rig, string){
		"lost": func(_ *testing.T, r *controltest.Rig, host string) { r.Gossip.Set(host, "dead") },
		"drained": func(t *testing.T, r *controltest.Rig, host string) {
			if err := r.Control.Drain(t.Context(), caller.Caller{Name: "op"}, host, api.DrainRequest{Reason: "new memory"}); err != nil {
				t.Fatal(err)
			}
		},
	} {
		lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
			id, was := localWorker(t, r)
			leave(t, r, was.Host)
			passes(20 * time.Second)
			settle(r, 10)
			res := get(t, r, id)
			if now := nodeOf(res, was.Name); now.Host == was.Host || now.Volume == was.Volume || now.State != model.NodeReady || len(res.Conditions) > 0 {
				t.Errorf("%s: %s is %+v, and its cluster %+v", how, was.Name, now, res.Conditions)
			}
			for _, n := range res.Nodes[1:] {
				if n.Storage != n.Host {
					t.Errorf("%s: %s is on %s, and its disk on %s", how, n.Name, n.Host, n.Storage)
				}
			}
			if left := r.FSM.View().AssignmentFor(was.Host); len(left.Volumes)+len(left.Nodes) > 0 {
				t.Errorf("%s: the old host keeps %+v", how, left.Volumes)
			}
		})
	}
}

func TestStoppedWorkerThatLeavesItsLocalDiskIsNotWaitedFor(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id, was := localWorker(t, r)
		if err := r.Control.Drain(t.Context(), caller.Caller{Name: "op"}, was.Host, api.DrainRequest{Reason: "new memory"}); err != nil {
			t.Fatal(err)
		}
		passes(20 * time.Second) // the stop meets it on its way
		if _, err := r.Control.Power(t.Context(), caller.Caller{Name: "op"}, id, power(api.PowerStop, was.Name)); err != nil {
			t.Fatal(err)
		}
		settle(r, 10)
		if now := nodeOf(get(t, r, id), was.Name); now.Volume == was.Volume || now.State != model.NodeStopped || now.Renews() {
			t.Errorf("%s is %+v", was.Name, now)
		}
	})
}

func TestDryRunWarnsOfAFrontendThatIsTooSmall(t *testing.T) {
	r := controltest.New(t, controltest.Options{Hosts: 4, CPUs: 64})
	spec := controltest.Spec("farm", 33)
	spec.Frontend = api.NodeShape{}
	plan, err := r.Control.DryRun(t.Context(), caller.Caller{Name: "op"}, spec)
	if err != nil || plan.Warning != "" || plan.Nodes[0].CPUs != 2 {
		t.Fatalf("by default: %v, %q", err, plan.Warning)
	}
	spec.Frontend.Memory = api.GiB
	if plan, err = r.Control.DryRun(t.Context(), caller.Caller{Name: "op"}, spec); err != nil || !strings.Contains(plan.Warning, "1GiB of the 2GiB") {
		t.Errorf("with less: %v, %q", err, plan.Warning)
	}
}
