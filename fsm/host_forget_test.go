package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func (w *world) forget(host string) {
	w.t.Helper()
	w.must(HostStatusSet{Host: host, Status: model.HostDead})
	w.must(HostForget{Host: host, Reason: "it burnt", By: "an operator", Notice: "signed"})
	for _, img := range w.f.View().Images() {
		if img.State == model.ImageWanted && img.Builder == "" { // as the leader does
			w.must(ImageAssign{Recipe: img.Recipe, Builder: "a"})
		}
	}
}

func TestForgottenHostHoldsNothingBack(t *testing.T) {
	w := formed(t)
	id := w.booked(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.state(id, api.StateActive)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.must(ReservationRelease{ID: id})
	w.work(4, "a", "b")
	if r := w.state(id, api.StateEnding); !strings.Contains(r.Message, "held back") {
		t.Fatalf("it ends without its dead host: %s", r.Message)
	}
	w.forget("c")
	w.state(id, api.StateEnded)
	if n := w.leased(LeaseVLAN); n != 0 {
		t.Errorf("%d VLANs are still leased", n)
	}
	if _, there := w.f.View().Host("c"); there {
		t.Error("its record is still there")
	}
	again := testHost("c", api.ClassCompute)
	if res := w.do(HostRegister{again}); !errors.Is(res.Err, ErrForgotten) {
		t.Errorf("it registers again: %v", res.Err)
	}
	again.ID = "c2" // the same name, a new identity
	w.must(HostRegister{again})
}

func TestForgetRefusesALivingHost(t *testing.T) {
	w := formed(t)
	if res := w.do(HostForget{Host: "c", Notice: "signed"}); !errors.Is(res.Err, ErrState) {
		t.Errorf("a living host: %v", res.Err)
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	if res := w.do(HostForget{Host: "c"}); !errors.Is(res.Err, ErrInvalid) {
		t.Errorf("without a notice: %v", res.Err)
	}
	w.must(HostForget{Host: "c", Notice: "signed"})
}

func TestClusterFailsWithTheDiskOfItsFrontend(t *testing.T) {
	w := formed(t)
	runs := w.booked(want{name: "runs", front: "a", workers: []string{"c"}, disks: []string{"b", "a"}, so: 8 * time.Hour})
	kept := w.booked(want{name: "kept", front: "a", workers: []string{"c"}, disks: []string{"b", "a"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.must(ReservationPark{ID: kept, For: 24 * time.Hour})
	w.work(4, "a", "b", "c")
	w.state(kept, api.StateParked)
	w.forget("b")
	w.work(4, "a", "c")
	for _, id := range []string{runs, kept} {
		if r := w.state(id, api.StateFailed); !strings.Contains(r.Message, "the disk of its frontend was on host host-b, which is gone for good") {
			t.Errorf("%s says %q", r.Name, r.Message)
		}
	}
}

func TestParkedWorkerGetsANewDiskForALostOne(t *testing.T) {
	w := formed(t)
	id := w.booked(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.must(ReservationPark{ID: id, For: 24 * time.Hour})
	w.work(4, "a", "b", "c")
	w.forget("b")
	r := w.state(id, api.StateParked)
	if n := r.Nodes[1]; n.Volume != "" || n.Storage != "" {
		t.Fatalf("the worker is %+v", n)
	}
	b := binding(&r)
	w.must(ReservationResume{ID: id, Modified: r.Modified, Spec: r.Spec, Start: w.now, End: w.now.Add(time.Hour), Provision: w.now,
		Seats: []model.Seat{{Host: "a", Storage: "a"}, {Host: "c", Storage: "a"}}, Bind: &b})
	w.work(4, "a", "c")
	w.state(id, api.StateActive)
}

func TestWorkerWithoutItsDiskIsReportedLost(t *testing.T) {
	w := formed(t)
	id := w.booked(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.forget("b")
	r := w.state(id, api.StateActive)
	if len(r.Conditions) != 1 || !strings.Contains(r.Conditions[0].Message, "the disk of compute-0 was on host host-b, which is gone for good") {
		t.Errorf("it says %v", r.Conditions)
	}
	move := NodeMove{Node: "compute-0", Host: "c", User: "u", Secret: "0123456789abcdef", Storage: "a", Volume: "new"}
	w.must(NodesMove{Reservation: id, Modified: r.Modified, Moves: []NodeMove{move}})
	w.work(4, "a", "c")
	r = w.state(id, api.StateActive)
	if n := r.Nodes[1]; n.State != model.NodeReady || n.Storage != "a" || n.Volume != "new" || n.Renews() || len(r.Conditions) > 0 {
		t.Errorf("with a new disk it is %+v, the cluster %v", n, r.Conditions)
	}
	move.Volume = "newer"
	if res := w.do(NodesMove{Reservation: id, Modified: r.Modified, Moves: []NodeMove{move}}); !errors.Is(res.Err, ErrInvalid) {
		t.Errorf("a disk that is there is replaced: %v", res.Err)
	}
}
