package fsm

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// overdueWorker has the deadline of compute-1 pass while a job runs on it.
func overdueWorker(t *testing.T) *world {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1", By: w.now.Add(time.Minute)}}
	w.must(c)
	w.pass(time.Minute)
	w.drains(model.ObjWorking)
	return w
}

func TestWorkerShutsDownWhileItsSchedulerStillKnowsIt(t *testing.T) {
	w := overdueWorker(t)
	w.drains(model.ObjWaiting) // the scheduler's word no longer matters
	v := w.f.View()
	if n := v.AssignmentFor("c").Nodes; len(n) != 1 || !n[0].Off || n[0].Cut {
		t.Fatalf("its host is to do %+v", n)
	}
	if c := v.AssignmentFor("a").Clusters["r1"]; len(c.Nodes) != 3 || len(c.Drain) != 1 {
		t.Fatalf("the frontend knows %d nodes, and drains %+v", len(c.Nodes), c.Drain)
	}
	w.work(1, "c")
	w.configIs("updating updating current") // the others forget it
	w.work(2, abc...)
	if r := w.get("r1"); len(r.Nodes) != 2 || len(r.Conditions) > 0 {
		t.Fatalf("%+v", r)
	}
}

func TestShutdownOfAWorkerIsNotAwaitedOfADeadHost(t *testing.T) {
	w := overdueWorker(t)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	if n := w.get("r1").Nodes[2]; n.LeftIndex == 0 {
		t.Fatalf("%+v", n)
	}
}

func TestWorkerThatStaysAfterAllIsStartedAgain(t *testing.T) {
	w := overdueWorker(t)
	w.change(func(c *ReservationChange) { c.Leave = nil })
	w.work(2, abc...)
	if n := w.nodeIs("compute-1", model.NodeReady); n.Leaving || n.Power.Off {
		t.Fatalf("%+v", n)
	}
}

func TestOnlyAStoppedWorkerLeavesWhileItsFrontendIsStopped(t *testing.T) {
	for worker, nodes := range map[string]int{"compute-1": 2, "compute-0": 3} {
		w, _ := running(t)
		w.must(NodePower{ID: "r1", Action: api.PowerStop, Nodes: []string{"frontend", "compute-1"}, By: "op"})
		w.work(2, abc...)
		w.change(func(c *ReservationChange) { c.Leave = []Leave{{Node: worker}} })
		w.work(3, abc...)
		if r := w.get("r1"); len(r.Nodes) != nodes {
			t.Errorf("%s is to leave, and the nodes are %+v", worker, r.Nodes)
		}
	}
}

func TestOwnerIsToldWhatIsLostWithADrainedWorker(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	const loss = "a part of /scratch is lost with it"
	rep := w.obedient("a")
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindDrain {
			rep.Objects[i].Message = loss
		}
	}
	w.must(rep)
	w.wantEvent("node.stop", loss)
}
