package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// labWhere returns a site that keeps deleted volumes for three days, and runs a lab with an edited booking.
func labWhere(t *testing.T, edit func(*model.Reservation)) *world {
	w := formed(t)
	w.keepDeleted(3 * day)
	c := w.create(want{name: "lab", front: "a", workers: []string{"c", "c"}, disks: []string{"a", "b"}, so: 30 * day})
	edit(&c.Reservations[0])
	w.must(c)
	w.work(3, abc...)
	w.state("r1", api.StateActive)
	return w
}

func keptDisks(r *model.Reservation) {
	r.Spec.Workers = []api.WorkerGroup{{Name: r.Nodes[1].Group, Count: 2, Disks: api.DisksKept}}
}

func scratchOnWorkers(r *model.Reservation) { r.Rolls = append(r.Rolls, "scratch@1.2") }

func TestReplacedDiskIsKeptAndServedToNobody(t *testing.T) {
	w := labWhere(t, keptDisks)
	old, _ := w.f.View().Volume(w.get("r1").Nodes[1].Volume)
	w.must(reinstall("compute-0"))
	w.work(4, abc...)
	d, _ := w.f.View().DataVolume(old.ID)
	work := workOf(w.f.View().AssignmentFor(old.Location().Server()), old.ID)
	if !d.IsOldDisk() || d.Name != "lab.compute-0" || work == nil || len(work.Access) > 0 || work.Generation <= old.Generation {
		t.Fatalf("the old disk is %+v, and its store is told %+v", d, work)
	}
	w.wantEvent("node.disk_kept", "vcnctl volume undelete lab.compute-0")
	w.pass(3 * day)
	if w.assigned(old.Location().Server(), old.ID) {
		t.Error("its store still keeps it after three days")
	}
}

func TestReplacedDiskIsNotKept(t *testing.T) {
	for name, c := range map[string]struct {
		edit    func(*model.Reservation)
		keep    time.Duration
		discard []string
	}{
		"of a plain worker":      {edit: func(*model.Reservation) {}, keep: day},
		"with consent":           {edit: keptDisks, keep: day, discard: []string{"compute-0"}},
		"if the site keeps none": {edit: keptDisks},
	} {
		w := labWhere(t, c.edit)
		w.keepDeleted(c.keep)
		cmd := reinstall("compute-0")
		cmd.Discard = c.discard
		w.must(cmd)
		w.work(4, abc...)
		if n := w.get("r1").Nodes[1]; n.Volume != cmd.Volumes[0].ID || n.DiscardsDisk || w.f.View().HasDeleted() {
			t.Errorf("%s: the node is %+v, and the deleted volumes are %+v", name, n, w.f.View().DeletedVolumes(""))
		}
	}
}

func TestDiskOnASilentStoreIsKeptUntilThatAnswers(t *testing.T) {
	w := labWhere(t, func(*model.Reservation) {})
	r := w.get("r1")
	n := r.Nodes[slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Location().On("b") })]
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	w.must(NodesMove{Reservation: "r1", Modified: w.get("r1").Modified, Abandons: []string{n.Name},
		Moves: []NodeMove{{Node: n.Name, Host: n.Host, Storage: "a", Volume: "next", User: "u2", Secret: "fedcba9876543210"}}})
	w.wantEvent("node.disk_replaced", "can be taken back")
	d, _ := w.f.View().DataVolume(n.Volume)
	if !d.IsOldDisk() || !w.f.View().OldNodeMayWrite(&d) {
		t.Fatalf("the old disk is %+v", d)
	}
	w.must(HostStatusSet{Host: "b", Status: model.HostAlive})
	if w.work(2, abc...); w.f.View().OldNodeMayWrite(&d) {
		t.Error("its store has reported, and the disk cannot be taken back")
	}
}

func TestSilenceOfItsStoreDoesNotCountAgainstAReplacedDisk(t *testing.T) {
	for _, silence := range []time.Duration{20 * time.Minute, 10 * day} {
		w := labWhere(t, keptDisks)
		old, _ := w.f.View().Volume(w.get("r1").Nodes[2].Volume)
		store := old.Location().Server()
		w.must(reinstall("compute-1"))
		w.work(4, abc...)
		kept, _ := w.f.View().DataVolume(old.ID)
		w.must(HostStatusSet{Host: store, Status: model.HostDead})
		w.pass(silence)
		w.must(HostStatusSet{Host: store, Status: model.HostAlive})
		if d, _ := w.f.View().DataVolume(old.ID); !d.Recoverable() || d.Expires.Before(kept.Expires.Add(silence)) || d.Expires.After(w.now.Add(3*day+time.Second)) {
			t.Errorf("it was to expire at %s, and after a silence of %s it is %+v", kept.Expires, silence, d)
		}
	}
}

func TestWorkerKeepsItsDiskWhileItsScratchDoesNotFitElsewhere(t *testing.T) {
	w := labWhere(t, scratchOnWorkers)
	w.must(reinstall("compute-0"))
	report := w.obedient("a")
	for i := range report.Objects {
		if o := &report.Objects[i]; o.Kind == model.KindDrain {
			o.Message = "a part of /scratch is lost with it"
		}
	}
	w.must(report)
	if n := w.get("r1").Nodes[1]; n.Power.Off || !strings.Contains(n.Message, "--allow-data-loss lab") {
		t.Fatalf("the worker is %+v", n)
	}
}

func TestWorkerThatIsStoppedKeepsItsScratchUntilItsOwnerConsents(t *testing.T) {
	w := labWhere(t, scratchOnWorkers)
	had, cmd := w.get("r1").Nodes[1].Volume, reinstall("compute-0")
	w.must(cmd)
	w.must(NodePower{ID: "r1", Action: api.PowerStop, Nodes: []string{"compute-0"}, By: "op"})
	w.work(4, abc...)
	if n := w.get("r1").Nodes[1]; n.Volume != had {
		t.Fatalf("a stop has cost the worker its disk: %+v", n)
	}
	cmd.Discard = []string{"compute-0"}
	w.must(cmd)
	if n := w.get("r1").Nodes[1]; n.Volume == had {
		t.Errorf("with consent the worker is %+v", n)
	}
}
