package fsm

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

// These are faults that the pairs of operations in test/world have shown. compute-1 runs on c, and has its disk on b.

var drainC = HostDrain{Host: "c", Reason: "a fan is loud"}

func threeHosts(t *testing.T) *world {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"a", "c"}, disks: []string{"a", "a", "b"}, so: day}))
	w.work(4, abc...)
	return w
}

func offForEviction(t *testing.T) *world {
	w := threeHosts(t)
	w.must(drainC)
	w.work(3, abc...)
	w.nodeIs("compute-1", model.NodeStopped)
	return w
}

func lastLeaves(c *ReservationChange) { c.Leave = []Leave{{Node: "compute-1"}} }
func allStay(c *ReservationChange)    { c.Leave = nil }

func TestOwnersStopOutlastsAnEviction(t *testing.T) {
	w := offForEviction(t)
	w.must(power(api.PowerStop, "compute-1"))
	w.work(1, abc...)
	w.must(w.moves("compute-1", "b"))
	w.work(4, abc...)
	w.nodeIs("compute-1", model.NodeStopped)
}

func TestRolloutWaitsForAWorkerThatIsStoppedInItsTurn(t *testing.T) {
	w := withHomes(t, nil)
	w.software("2", model.Rollout{})
	w.busy("compute-0", model.ObjWorking)
	w.must(power(api.PowerStop, "compute-0"))
	w.work(10, abc...)
	w.nodeIs("compute-0", model.NodeStopped)
	w.wantDisks("rec-f rec-w rec-w2", api.RolloutWaiting)
}

func TestEvictedWorkerStartsWhenLeaveAndDrainAreTakenBack(t *testing.T) {
	w := threeHosts(t)
	w.must(drainC)
	w.work(1, "a")
	w.nodeIs("compute-1", model.NodeStopping)
	w.change(lastLeaves)
	w.must(HostDrain{Host: "c", Off: true})
	w.change(allStay)
	w.work(3, abc...)
	w.nodeIs("compute-1", model.NodeReady)
}

func TestParkLeavesNothingOfAnEviction(t *testing.T) {
	w := offForEviction(t)
	w.must(ReservationPark{ID: "r1", For: day})
	w.work(4, abc...)
	if n := w.state("r1", api.StateParked).Nodes[2]; n.Evict || n.LeaveIndex != 0 {
		t.Errorf("it is %+v", n)
	}
}

func TestDrainTakesANodeWhenItsOperationIsOver(t *testing.T) {
	for name, op := range map[string]struct{ begin, end func(*world) }{
		"reinstall": {func(w *world) { w.must(reinstall("compute-1")) }, func(w *world) { w.work(6, abc...) }},
		"leave":     {func(w *world) { w.change(lastLeaves) }, func(w *world) { w.change(allStay) }},
		"stop":      {func(w *world) { w.must(power(api.PowerStop, "compute-1")) }, func(w *world) { w.must(power(api.PowerStart, "compute-1")) }},
	} {
		w := threeHosts(t)
		op.begin(w)
		w.must(drainC)
		during := w.get("r1").Nodes[2].Evict
		op.end(w)
		if after := w.get("r1").Nodes[2].Evict; during || !after {
			t.Errorf("evicted during a %s: %t; after it: %t", name, during, after)
		}
	}
}

func TestWorkerOnADrainedHostGetsANewDiskForALostOne(t *testing.T) {
	w := offForEviction(t)
	w.forget("b")
	move := w.moves("compute-1", "c")
	move.Moves[0].Storage, move.Moves[0].Volume = "a", "new"
	w.must(move)
	if n := w.get("r1").Nodes[2]; n.Volume != "new" || n.Power.Off || n.LeaveIndex != 0 {
		t.Errorf("it is %+v", n)
	}
}

func TestLeavingWorkerAwaitsNoReportOfALostDisk(t *testing.T) {
	w := threeHosts(t)
	w.change(lastLeaves)
	w.forget("b")
	w.work(1, "a")
	w.work(2, "c")
	if r := w.get("r1"); len(r.Nodes) != 2 {
		t.Errorf("it is %+v", r.Nodes[2])
	}
}
