package fsm

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// drainable has a cluster with a worker on c, whose disk is on b.
func drainable(t *testing.T) (w *world, id string) {
	w = formed(t)
	id = w.booked(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.state(id, api.StateActive)
	return w, id
}

func TestDrainedWorkerStartsElsewhereOnceItsJobsAreDone(t *testing.T) {
	w, id := drainable(t)
	w.must(HostDrain{Host: "c", Reason: "a fan is loud", By: "an operator"})
	r := w.get(id)
	if n := r.Nodes[1]; !n.Evict || n.Power.Off || len(r.Notices) != 1 {
		t.Fatalf("before the scheduler was asked it is %+v", n)
	}
	busy := w.obedient("a")
	for i := range busy.Objects {
		if busy.Objects[i].Kind == model.KindDrain {
			busy.Objects[i].State, busy.Objects[i].Message = model.ObjWorking, "job 7"
		}
	}
	w.must(busy)
	if n := w.get(id).Nodes[1]; n.State != model.NodeDraining || n.Power.Off {
		t.Fatalf("with a job it is %+v", n)
	}
	w.work(3, "a", "b", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeStopped || !n.Evict {
		t.Fatalf("without jobs it is %+v", n)
	}
	w.must(NodesMove{Reservation: id, Modified: w.get(id).Modified, Why: "w", Moves: []NodeMove{{Node: "compute-0", Host: "a", User: "u", Secret: "0123456789abcdef"}}})
	w.work(4, "a", "b", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeReady || n.Host != "a" || n.Evict || n.Power.Off || n.Storage != "b" {
		t.Errorf("in the end it is %+v", n)
	}
}

func TestNodeWithoutRoomElsewhereStartsAgain(t *testing.T) {
	w, id := drainable(t)
	w.must(HostDrain{Host: "c", Reason: "a fan is loud"})
	w.work(3, "a", "b", "c")
	w.must(NodesMove{Reservation: id, Modified: w.get(id).Modified, Why: "w", Stays: []NodeStay{{"compute-0", "no other host has room for it"}}})
	w.work(4, "a", "b", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeReady || n.Host != "c" || n.Evict {
		t.Errorf("it is %+v", n)
	}
}

func TestCancelledDrainLeavesNodesWhereTheyAre(t *testing.T) {
	w, id := drainable(t)
	w.must(HostDrain{Host: "c", Reason: "a fan is loud"})
	w.work(3, "a", "b", "c") // it is off by now
	w.must(HostDrain{Host: "c", Off: true})
	w.work(4, "a", "b", "c")
	if n := w.get(id).Nodes[1]; n.State != model.NodeReady || n.Host != "c" || n.Evict || n.Power.Off {
		t.Errorf("it is %+v", n)
	}
	if h, _ := w.f.View().Host("c"); h.WhyCordoned() != "a fan is loud" || h.MustBeEmpty() {
		t.Errorf("the host is %+v", h)
	}
}

func TestNodeStaysWithItsDisk(t *testing.T) {
	w := formed(t)
	id := w.booked(want{name: "lab", front: "a", workers: []string{"b"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.must(HostDrain{Host: "b", Reason: "a fan is loud"})
	w.work(2, "a", "b", "c")
	r := w.get(id)
	if n := r.Nodes[1]; n.Evict || n.State != model.NodeReady || !strings.Contains(w.f.View().EvictRefused(&r, &n), "its disk is here") {
		t.Errorf("it is %+v", n)
	}
}
