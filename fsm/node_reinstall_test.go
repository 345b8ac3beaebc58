package fsm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func newDisk(node string, serial int) model.Volume {
	return model.Volume{Node: node, Disk: model.Disk{ID: fmt.Sprintf("new-%s-%d", node, serial), User: "u2", Secret: "fedcba9876543210"}}
}

// reinstall is a command for workers of the lab.
func reinstall(nodes ...string) NodeReinstall {
	c := NodeReinstall{ID: "r1", By: "op"}
	for i, n := range nodes {
		c.Volumes = append(c.Volumes, newDisk(n, i))
	}
	return c
}

// jobs has the frontend's host say of a worker whether jobs run on it.
func (w *world) jobsOn(node, state string) {
	w.t.Helper()
	rep := w.obedient("a")
	for i := range rep.Objects {
		if o := &rep.Objects[i]; o.Kind == model.KindDrain && o.Node == node {
			o.State, o.Message = state, "jobs 7"
		}
	}
	w.must(rep)
}

func TestWorkerGetsANewDiskOnceNoJobRunsOnIt(t *testing.T) {
	w, _ := running(t)
	old := w.nodeIs("compute-1", model.NodeReady)
	was, _ := w.f.View().Volume(old.Volume)
	w.must(reinstall("compute-1"))
	w.jobsOn("compute-1", model.ObjWorking)
	if n := w.nodeIs("compute-1", model.NodeDraining); n.Message != "it is in use: jobs 7" || n.Volume != old.Volume {
		t.Errorf("while a job runs it is %+v", n)
	}
	w.jobsOn("compute-1", model.ObjReady)
	if n := w.nodeIs("compute-1", model.NodeStopping); n.Volume != old.Volume {
		t.Errorf("it has lost its disk before it has shut down: %+v", n)
	}
	w.work(1, "c")
	n := w.nodeIs("compute-1", model.NodeVolume)
	now, ok := w.f.View().Volume(n.Volume)
	if !ok || n.Volume == old.Volume || n.Generation != old.Generation+1 || now.Recipe != was.Recipe || now.Host != was.Host || now.Secret == was.Secret || now.Made {
		t.Errorf("its new disk is %+v, for %+v", now, n)
	}
	if n.PrivateIP != old.PrivateIP || n.PrivateMAC != old.PrivateMAC || n.Host != old.Host {
		t.Errorf("it has changed: %+v", n)
	}
	if d := w.f.View().AssignmentFor("a").Clusters["r1"].Drain; len(d) != 1 {
		t.Errorf("it would be given jobs before it is back: %+v", d)
	}
	w.work(3, abc...)
	if n := w.nodeIs("compute-1", model.NodeReady); n.Renews() || !n.LeaveBy.IsZero() {
		t.Errorf("it is back, and %+v", n)
	}
	if r := w.get("r1"); len(r.Conditions) > 0 || len(w.f.View().AssignmentFor("a").Clusters["r1"].Drain) > 0 {
		t.Errorf("conditions %+v, or it is given no jobs", r.Conditions)
	}
	var kinds []string
	for _, e := range w.f.View().Events(0, 1000, "r1") {
		if strings.HasPrefix(e.Kind, "node.reinstall") {
			kinds = append(kinds, e.Kind)
		}
	}
	if want := []string{"node.reinstall", "node.reinstalling", "node.reinstalled"}; !slices.Equal(kinds, want) {
		t.Errorf("events are %v, want %v", kinds, want)
	}
}

func TestWorkerThatCannotBeAskedGetsItsNewDiskWhenItIsStopped(t *testing.T) {
	w, _ := running(t)
	c := reinstall("compute-1")
	c.Deadline = w.now.Add(time.Hour)
	w.must(c)
	w.jobsOn("compute-1", model.ObjWaiting)
	w.pass(2 * time.Hour)
	w.jobsOn("compute-1", model.ObjWaiting) // nobody knows: not even the deadline counts
	w.nodeIs("compute-1", model.NodeDraining)
	stop := power(api.PowerStop, "compute-1")
	stop.Now = true
	w.must(stop)
	w.says("c", model.ObjOff, true)
	if n := w.get("r1").Nodes[2]; !n.Renewed || n.Power != (model.Power{}) {
		t.Errorf("it is off, and %+v", n)
	}
	w.work(3, abc...)
	w.nodeIs("compute-1", model.NodeReady)
}

func TestDeadlineOfANewDiskCountsAndCanBeChanged(t *testing.T) {
	w, _ := running(t)
	w.must(reinstall("compute-0", "compute-1"))
	w.jobsOn("compute-1", model.ObjWorking)
	c := reinstall("compute-1")
	c.Deadline = w.now.Add(time.Hour)
	w.must(c)
	w.jobsOn("compute-1", model.ObjWorking)
	w.pass(59 * time.Minute)
	w.nodeIs("compute-1", model.NodeDraining)
	w.pass(time.Minute)
	w.jobsOn("compute-1", model.ObjWorking)
	w.work(1, "c")
	if n := w.get("r1").Nodes[2]; !n.Renewed {
		t.Errorf("after its deadline it is %+v", n)
	}
}

// TestOtherChangesKeepAWorkersWayToItsDisk: a change names all nodes.
func TestOtherChangesKeepAWorkersWayToItsDisk(t *testing.T) {
	w, _ := running(t)
	c := reinstall("compute-0", "compute-1")
	c.Deadline = w.now.Add(time.Hour)
	w.must(c)
	r := w.get("r1")
	ch := unchanged(&r)
	ch.End = ch.End.Add(time.Hour)
	ch.Leave = []Leave{{Node: "compute-0"}} // which then needs no disk
	w.must(ch)
	nodes := w.get("r1").Nodes
	if n := nodes[1]; n.Renews() || !n.Leaving {
		t.Errorf("it leaves, and %+v", n)
	}
	if n := nodes[2]; n.Renewal == nil || !n.LeaveBy.Equal(c.Deadline) {
		t.Errorf("it was to get a new disk, and %+v", n)
	}
	w.must(ReservationPark{ID: "r1", For: time.Hour})
	w.work(4, abc...)
	if r := w.state("r1", api.StateParked); len(r.Nodes) != 2 || r.Nodes[1].Renews() {
		t.Errorf("parked, it has %+v", r.Nodes)
	}
}

func TestNewDisksAreRefusedWhereTheyWouldHarm(t *testing.T) {
	twice := reinstall("compute-0", "compute-1")
	twice.Volumes[1].ID = twice.Volumes[0].ID
	weak := reinstall("compute-0")
	weak.Volumes[0].Secret = "short"
	for name, c := range map[string]struct {
		before Command
		cmd    NodeReinstall
		want   error
		says   string
	}{
		"a frontend":        {nil, reinstall("compute-0", "frontend"), ErrState, "frontend has the homes of all users on its disk"},
		"one that ends":     {ReservationRelease{ID: "r1"}, reinstall("compute-0"), ErrState, "lab is ending"},
		"one under way":     {reinstall("compute-1"), reinstall("compute-1"), ErrState, "already"},
		"no such node":      {nil, reinstall("compute-7"), ErrInvalid, "compute-7"},
		"no node":           {nil, reinstall(), ErrInvalid, "0 nodes"},
		"one disk for two":  {nil, twice, ErrInvalid, "new-compute-0-0"},
		"a guessable login": {nil, weak, ErrInvalid, "5 characters"},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := running(t)
			if c.before != nil {
				w.must(c.before)
				if typeOf(c.before) == TypeNodeReinstall {
					w.jobsOn("compute-1", model.ObjReady)
					w.work(1, "c")
				}
			}
			if res := w.do(c.cmd); !errors.Is(res.Err, c.want) || !strings.Contains(res.Err.Error(), c.says) {
				t.Errorf("%v, want %v with %q", res.Err, c.want, c.says)
			}
		})
	}
}

func TestWorkersGetNewDisksOneAfterTheOther(t *testing.T) {
	w, _ := running(t)
	c := reinstall("compute-0", "compute-1")
	c.AtOnce, c.Patience = 1, time.Hour
	w.must(c)
	renewing := func() (names []string) {
		for _, n := range w.get("r1").Nodes {
			if n.Renews() {
				names = append(names, n.Name)
			}
		}
		return names
	}
	if got := renewing(); !slices.Equal(got, []string{"compute-0"}) {
		t.Fatalf("at first %q get new disks", got)
	}
	w.jobsOn("compute-0", model.ObjWorking)
	w.now = w.now.Add(2 * time.Hour)
	w.must(ClockAdvance{})
	w.jobsOn("compute-0", model.ObjWorking) // its time is over
	for range 4 {
		w.work(1, abc...)
		if got := renewing(); len(got) > 1 {
			t.Fatalf("%q are away together", got)
		}
	}
	w.work(6, abc...)
	for _, name := range []string{"compute-0", "compute-1"} {
		if n := w.nodeIs(name, model.NodeReady); !strings.HasPrefix(n.Volume, "new-") || n.Queued != nil {
			t.Errorf("in the end it is %+v", n)
		}
	}
}
