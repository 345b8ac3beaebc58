package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// In these tests compute-1 runs on c, and has its disk on b. Host c has nothing else.

var loseC = HostStatusSet{Host: "c", Status: model.HostDead}

func (w *world) confirmFence(hosts ...string) FenceConfirm {
	return FenceConfirm{Reservation: "r1", Modified: w.get("r1").Modified, Hosts: hosts}
}

func TestStoppedWorkerLeavesWithoutItsFrontendsWord(t *testing.T) {
	for _, format := range []byte{formatFifthRelease, entryFormat} {
		w := threeHosts(t).inFormat(format)
		w.must(power(api.PowerStop, "compute-1"))
		w.must(HostStatusSet{Host: "a", Status: model.HostDead})
		w.change(lastLeaves)
		if n := w.get("r1").Nodes[2]; n.LeftIndex != 0 {
			t.Fatalf("format %d: it is removed before its host has stopped it", format)
		}
		w.work(4, "b", "c")
		if left := len(w.get("r1").Nodes) == 2; left != (format == entryFormat) {
			t.Errorf("format %d: the worker has left: %t", format, left)
		}
	}
}

func TestLeavingWorkerCanBeStopped(t *testing.T) {
	w := threeHosts(t)
	w.must(HostStatusSet{Host: "a", Status: model.HostDead})
	w.change(lastLeaves)
	stop := power(api.PowerStop, "compute-1")
	stop.Now = true
	w.inFormat(formatFifthRelease).refusedWith(ErrState, stop)
	w.refusedWith(ErrState, power(api.PowerRestart, "compute-1"))
	w.must(stop)
	if work := w.workOf("c", "compute-1"); !work.Off || !work.Cut {
		t.Errorf("its host is told %+v", work)
	}
	w.work(4, "b", "c")
	w.wantEvent("node.stopping", "compute-1 leaves cluster lab, because it is stopped")
	if r := w.get("r1"); len(r.Nodes) != 2 {
		t.Errorf("it is %+v", r.Nodes[2])
	}
}

func TestWorkerLeavesALostHostOnceItsStoreHasFencedIt(t *testing.T) {
	w := threeHosts(t)
	disk := w.nodeIs("compute-1", model.NodeReady).Volume
	w.must(loseC)
	w.change(lastLeaves)
	w.work(1, "a")
	if v := workOf(w.f.View().AssignmentFor("b"), disk); v == nil || v.Generation != 2 || len(v.Access) != 0 {
		t.Fatalf("its store is told %+v, want generation 2 for nobody", v)
	}
	w.refusedWith(ErrState, w.confirmFence("c"))
	w.work(1, "b")
	w.must(w.confirmFence("c"))
	w.work(1, "b")
	if r := w.get("r1"); len(r.Nodes) != 2 || len(r.Vacated) != 1 {
		t.Errorf("it has the nodes %+v, and has vacated %v", r.Nodes, r.Vacated)
	}
}

// parkWithoutC parks the cluster while c is lost. All other hosts do their part.
func (w *world) parkWithoutC() {
	w.must(loseC)
	w.must(ReservationPark{ID: "r1", For: day})
	w.work(5, "a", "b")
	w.state("r1", api.StateEnding)
}

func parkedWithoutC(t *testing.T) *world {
	w := threeHosts(t)
	w.parkWithoutC()
	w.must(w.confirmFence("c"))
	w.state("r1", api.StateParked)
	return w
}

func TestParkIsConfirmedOnlyAfterTheStoreHasFencedTheDisk(t *testing.T) {
	w := threeHosts(t)
	w.must(loseC)
	w.must(ReservationPark{ID: "r1", For: day})
	for !w.get("r1").NodesGone {
		w.work(1, "a")
	}
	report := w.obedient("b")
	for i := range report.Objects {
		if o := &report.Objects[i]; o.Kind == model.KindVolume {
			o.State = model.ObjWorking // it waits for its last vouch
		}
	}
	w.must(report)
	w.work(2, "a")
	w.refusedWith(ErrState, w.confirmFence("c"))
	w.work(1, "b")
	w.must(w.confirmFence("c"))
}

func TestParkWaitsForAHostThatIsNotFenced(t *testing.T) {
	for name, site := range map[string]func() *world{
		"an older format": func() *world { return threeHosts(t).inFormat(formatFifthRelease) },
		"a long lease": func() *world {
			w := threeHosts(t)
			w.must(HostStatusSet{Host: "c", Status: model.HostAlive, Away: w.now.Add(5 * time.Minute)})
			return w
		},
		"a disk on that host": func() *world {
			w := formed(t)
			w.must(HostRegister{Host: testHost("c", api.ClassCompute, api.ClassStorage)})
			w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "c"}, so: day}))
			w.work(4, abc...)
			return w
		},
	} {
		w := site()
		w.parkWithoutC()
		if hosts := w.f.View().FencedHosts(new(w.get("r1")), w.now); len(hosts) > 0 {
			t.Errorf("with %s, %v count as fenced", name, hosts)
		}
	}
}

func TestParkedClusterHoldsItsNetworkUntilTheLostHostIsClean(t *testing.T) {
	stale := threeHosts(t).obedient("c")
	w := parkedWithoutC(t)
	if m := w.get("r1").Message; strings.Contains(m, "held back") {
		t.Errorf("it says %q", m)
	}
	w.pass(time.Hour)
	if !slices.ContainsFunc(w.f.View().Overruns(), func(b Booking) bool { return b.Host == Identifiers }) {
		t.Error("the calendar does not know that a VLAN is held")
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	stale.Applied = w.f.Index()
	w.must(stale)
	if w.leased(LeaseVLAN) != 1 || w.leased(LeasePublic) != 1 {
		t.Fatalf("the host still has its node, and the leases are %v", w.f.View().Leases())
	}
	w.work(1, "c")
	if leases := w.f.View().Leases(); len(leases) != 0 {
		t.Errorf("the host is clean, and the leases are %v", leases)
	}
}

func TestHeldNetworkOutlastsARelease(t *testing.T) {
	w := parkedWithoutC(t)
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, "a", "b")
	if w.state("r1", api.StateEnding); w.leased(LeaseVLAN) != 1 {
		t.Errorf("the leases are %v", w.f.View().Leases())
	}
	w.forget("c")
	if r := w.get("r1"); r.Live() || w.leased(LeaseVLAN) != 0 {
		t.Errorf("it is %s, and the leases are %v", r.State, w.f.View().Leases())
	}
}
