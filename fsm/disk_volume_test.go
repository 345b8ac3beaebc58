package fsm

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

const day = 24 * time.Hour

// course returns a world with the data volume "course" on host b.
func course(t *testing.T, kept time.Duration) *world {
	w := formed(t)
	c := VolumeCreate{ID: "d1", Name: "course", Project: "studio", Owner: "op", Host: "b", SizeBytes: 10 * gib}
	if kept > 0 {
		c.Expires = w.now.Add(kept)
	}
	w.must(c)
	return w
}

func (w *world) volume(name string) model.DataVolume {
	w.t.Helper()
	d, ok := w.f.View().DataVolumeByName("studio", name)
	if !ok {
		w.t.Fatalf("there is no data volume %s", name)
	}
	return d
}

// class is a cluster that uses the data volume "course".
func (w *world) class(name string, in, so time.Duration) ReservationBook {
	return w.create(want{name: name, front: "a", workers: []string{"c"}, disks: []string{"a"}, in: in, so: so, volumes: []string{"course"}})
}

func workOf(a model.Assignment, volume string) *model.VolumeWork {
	if i := slices.IndexFunc(a.Volumes, func(v model.VolumeWork) bool { return v.ID == volume }); i >= 0 {
		return &a.Volumes[i]
	}
	return nil
}

func TestDataVolumeOutlivesTheClustersThatUseIt(t *testing.T) {
	w := course(t, 0)
	if v := workOf(w.f.View().AssignmentFor("b"), "d1"); v == nil || !v.Blank || v.Generation != 1 || v.Reservation != "" || len(v.Access) != 0 {
		t.Fatalf("before any cluster uses it host b holds %+v", v)
	}
	w.work(1, abc...)
	if !w.volume("course").Made {
		t.Fatal("its host has it, and it is not made")
	}
	var secrets []string
	for week := range uint64(2) {
		c := w.class("class", 0, time.Hour)
		w.must(c)
		v := workOf(w.f.View().AssignmentFor("b"), "d1")
		if v.Generation != week+2 || len(v.Access) != 1 || v.Access[0].Host != "a" || !v.Made || slices.Contains(secrets, v.Access[0].Secret) {
			t.Fatalf("in week %d it is served as %+v", week, v)
		}
		secrets = append(secrets, v.Access[0].Secret)
		a := w.f.View().AssignmentFor("a")
		n := a.Nodes[0]
		if len(n.Data) != 1 || n.Data[0] != (model.DiskWork{Volume: "d1", Portal: "s-b:3260", Storage: "b", User: v.Access[0].User, Secret: v.Access[0].Secret}) || n.Run {
			t.Fatalf("the frontend has %+v, run %v", n.Data, n.Run)
		}
		if m := a.Clusters[n.Reservation].Mounts; len(m) != 1 || m[0] != (model.MountWork{Volume: "d1", Name: "course", Path: "/course"}) {
			t.Fatalf("the nodes are told of %+v", m)
		}
		w.work(4, abc...)
		w.state(c.Reservations[0].ID, api.StateActive)
		w.pass(time.Hour)
		w.work(4, abc...)
		w.state(c.Reservations[0].ID, api.StateEnded)
		if v := workOf(w.f.View().AssignmentFor("b"), "d1"); v == nil || v.Reservation != "" || len(v.Access) != 0 {
			t.Fatalf("after the class host b holds %+v", v)
		}
	}
}

// TestFrontendWaitsForItsDataVolumes although its own disk is ready.
func TestFrontendWaitsForItsDataVolumes(t *testing.T) {
	w := course(t, 0)
	w.must(w.class("class", 0, time.Hour))
	w.work(3, "a", "c")
	n := w.f.View().AssignmentFor("a").Nodes[0]
	if n.Run || !strings.Contains(n.Wait, "data volume course on host-b") {
		t.Fatalf("run %v, wait %q", n.Run, n.Wait)
	}
	if front := w.get("r1").Nodes[0]; front.State != model.NodeVolume || !strings.Contains(front.Message, "course") {
		t.Errorf("the frontend is %s: %s", front.State, front.Message)
	}
	w.work(1, "b")
	if n := w.f.View().AssignmentFor("a").Nodes[0]; !n.Run {
		t.Errorf("it still waits: %s", n.Wait)
	}
}

// TestNodesWithDataVolumesStopCleanly, so that what was written is on the disk.
func TestNodesWithDataVolumesStopCleanly(t *testing.T) {
	w := course(t, 0)
	w.must(w.class("class", 0, time.Hour))
	w.work(4, abc...)
	w.must(ReservationRelease{ID: "r1"})
	if n := w.f.View().AssignmentFor("a").Nodes; len(n) != 1 || n[0].Stop || len(n[0].Data) != 1 {
		t.Fatalf("the frontend, which the workers write through, is to stop before them: %+v", n)
	}
	if n := w.f.View().AssignmentFor("c").Nodes; len(n) != 1 || !n[0].Stop {
		t.Fatalf("the worker is not told to power off: %+v", n)
	}
	w.work(1, "c")
	if n := w.f.View().AssignmentFor("a").Nodes; len(n) != 1 || !n[0].Stop {
		t.Fatalf("the frontend is not told to power off: %+v", n)
	}
	if w.volume("course").Reservation == "" {
		t.Error("the volume was taken from a frontend that runs")
	}
	w.work(3, abc...)
	w.state("r1", api.StateEnded)
}

func TestDataVolumeIsOfOneReservationAtATime(t *testing.T) {
	w := course(t, 0)
	w.must(w.class("monday", time.Hour, time.Hour))
	res := w.do(w.class("too-early", 0, time.Hour))
	clash := &VolumeClash{}
	if !errors.As(res.Err, &clash) || !errors.Is(res.Err, ErrVolumeBooked) || clash.Reservation != "monday" || !clash.From.Equal(w.get("r1").Provision) {
		t.Fatalf("an overlap is answered with %v", res.Err)
	}
	w.must(w.class("tuesday", time.Hour+time.Hour+model.Turnaround, time.Hour))
	r := w.get("r1")
	c := unchanged(&r)
	c.End = c.End.Add(time.Minute)
	if res := w.do(c); !errors.Is(res.Err, ErrVolumeBooked) {
		t.Errorf("a longer slot that overlaps the next is answered with %v", res.Err)
	}
	other := w.create(want{name: "other", front: "a", workers: []string{"c"}, disks: []string{"a"}, so: time.Hour, volumes: []string{"none"}})
	if res := w.do(other); !errors.Is(res.Err, ErrNoVolume) {
		t.Errorf("a volume that does not exist is answered with %v", res.Err)
	}
}

// TestNextClusterGetsADataVolumeWhenTheLastOneHasGivenItBack: it may be booked and provisioned while
// the last one is still ending.
func TestNextClusterGetsADataVolumeWhenTheLastOneHasGivenItBack(t *testing.T) {
	w := course(t, 0)
	w.must(w.class("first", 0, time.Hour))
	w.work(4, abc...)
	w.must(ReservationRelease{ID: "r1"})
	w.must(w.class("second", 0, time.Hour))
	if n := w.f.View().AssignmentFor("a").Nodes; len(n) != 2 || n[1].Run || len(n[1].Data) != 0 || w.volume("course").Reservation != "r1" {
		t.Fatalf("both have it: %+v", n)
	}
	w.work(5, abc...)
	w.state("r1", api.StateEnded)
	w.state("r2", api.StateActive)
	if d := w.volume("course"); d.Reservation != "r2" || d.Generation != 3 {
		t.Errorf("it is of %s, generation %d", d.Reservation, d.Generation)
	}
}

func TestParkedClusterGivesItsDataVolumesBack(t *testing.T) {
	w := course(t, 0)
	w.must(w.class("class", 0, time.Hour))
	w.work(4, abc...)
	w.must(ReservationPark{ID: "r1", For: 2 * day})
	w.work(4, abc...)
	r := w.state("r1", api.StateParked)
	if d := w.volume("course"); d.Reservation != "" {
		t.Fatalf("it is still of %s", d.Reservation)
	}
	w.must(w.class("another", 0, time.Hour))
	if res := w.do(resumeOf(&r, w.now, 0, time.Hour)); !errors.Is(res.Err, ErrVolumeBooked) {
		t.Fatalf("to resume while another uses it is answered with %v", res.Err)
	}
	if res := w.do(VolumeDelete{ID: "d1"}); !errors.Is(res.Err, ErrVolumeBooked) {
		t.Fatalf("to delete it is answered with %v", res.Err)
	}
}

func TestDeletedDataVolumeHoldsItsStorageUntilItIsGone(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.must(w.class("class", time.Hour, time.Hour))
	if res := w.do(VolumeDelete{ID: "d1"}); !errors.Is(res.Err, ErrVolumeBooked) || !strings.Contains(res.Err.Error(), "class") {
		t.Fatalf("to delete a volume that is booked is answered with %v", res.Err)
	}
	w.must(ReservationRelease{ID: "r1"})
	w.must(VolumeDelete{ID: "d1", By: "op"})
	w.must(VolumeDelete{ID: "d1", By: "op"})
	if used := w.f.View().Used("b")[calendar.Storage]; used != 10*gib || workOf(w.f.View().AssignmentFor("b"), "d1") != nil {
		t.Fatalf("%d bytes are held, and the host is told of %+v", used, w.f.View().AssignmentFor("b").Volumes)
	}
	w.must(VolumeCreate{ID: "d2", Name: "course", Project: "studio", Host: "b", SizeBytes: gib}) // its name is free
	w.work(1, "b")
	if v := w.f.View(); v.Used("b")[calendar.Storage] != gib || len(v.DataVolumes("")) != 1 {
		t.Errorf("%d bytes are held after its host said that it is gone", v.Used("b")[calendar.Storage])
	}
}

func TestDataVolumeExpires(t *testing.T) {
	w := course(t, 10*day)
	w.work(1, abc...)
	w.pass(4 * day)
	warnings := func() (n int) {
		for _, e := range w.f.View().Events(0, 1000, "") {
			if e.Kind == "volume.expires_soon" && e.Project == "studio" {
				n++
			}
		}
		return n
	}
	if warnings() != 1 {
		t.Fatalf("%d warnings in the last week", warnings())
	}
	w.must(w.class("class", 5*day+23*time.Hour, 3*time.Hour)) // over its expiry
	w.pass(5*day + 23*time.Hour)
	w.work(4, abc...)
	w.pass(2 * time.Hour)
	if d := w.volume("course"); warnings() != 2 || !d.Overdue || d.Reservation != "r1" {
		t.Fatalf("%d warnings, and after its expiry it is %+v", warnings(), d)
	}
	w.pass(time.Hour)
	w.work(5, abc...)
	w.state("r1", api.StateEnded)
	if v := w.f.View(); len(v.DataVolumes("")) != 0 || len(v.Bookings()) != 0 {
		t.Errorf("left after its last cluster: %+v", v.DataVolumes(""))
	}
}

func TestDataVolumeIsKeptLongerAndBecomesLarger(t *testing.T) {
	w := course(t, 2*day)
	w.must(w.create(want{name: "filler", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 12 * day}))
	d := w.volume("course")
	c := VolumeChange{ID: d.ID, Modified: d.Modified, SizeBytes: d.SizeBytes, Expires: w.now.Add(9 * day)}
	w.must(c)
	if res := w.do(c); !errors.Is(res.Err, ErrChanged) {
		t.Errorf("a change of an old record is answered with %v", res.Err)
	}
	w.pass(3 * day)
	if d = w.volume("course"); d.Warned != 1 {
		t.Fatalf("six days before its new expiry %d warnings were given", d.Warned)
	}
	for size, want := range map[int64]error{9 * gib: ErrInvalid, 99 * gib: ErrNoCapacity, 20 * gib: nil} {
		d = w.volume("course")
		if size == 20*gib && d.SizeBytes != 10*gib {
			t.Fatalf("it has %d bytes", d.SizeBytes)
		}
		if res := w.do(VolumeChange{ID: d.ID, Modified: d.Modified, SizeBytes: size}); !errors.Is(res.Err, want) {
			t.Errorf("%d bytes: %v, want %v", size, res.Err, want)
		}
	}
	if d = w.volume("course"); d.SizeBytes != 20*gib || !d.Expires.IsZero() || w.f.View().AssignmentFor("b").Volumes[0].SizeBytes+w.f.View().AssignmentFor("b").Volumes[1].SizeBytes != 24*gib {
		t.Errorf("it is %+v", d)
	}
}

func TestDataVolumesOfAProjectAreBounded(t *testing.T) {
	w := course(t, 0)
	p := Policy{}.OrDefault()
	p.DataBytes = 15 * gib
	w.must(PolicySet{Policy: p})
	more := VolumeCreate{ID: "d2", Name: "more", Project: "studio", Host: "a", SizeBytes: 6 * gib}
	if res := w.do(more); !errors.Is(res.Err, ErrQuota) {
		t.Errorf("16 of 15 GiB: %v", res.Err)
	}
	more.Project = "other"
	w.must(more)
}

// TestRepeatedVolumeCreateMakesOneVolume, also when the volume is gone again.
func TestRepeatedVolumeCreateMakesOneVolume(t *testing.T) {
	w := formed(t)
	c := VolumeCreate{Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, ID: "d1", Name: "course", Project: "studio", Host: "b", SizeBytes: gib}
	w.must(c)
	again := c
	again.ID = "d2"
	w.must(again)
	w.must(VolumeDelete{ID: "d1"})
	w.work(1, "b")
	w.must(again)
	if n := len(w.f.View().DataVolumes("")); n != 0 {
		t.Errorf("%d volumes", n)
	}
	again.RequestHash = []byte("other")
	if res := w.do(again); !errors.Is(res.Err, ErrKeyReused) {
		t.Errorf("another request with the same key: %v", res.Err)
	}
}

// TestNobodyWritesToADataVolumeThatIsCopied: a cluster that wants it waits, and it does not go meanwhile.
func TestNobodyWritesToADataVolumeThatIsCopied(t *testing.T) {
	w := course(t, 2*time.Hour)
	clone := VolumeCreate{ID: "d2", Name: "kept", Project: "studio", Host: "b", SizeBytes: 10 * gib, From: "d1"}
	if res := w.do(clone); !errors.Is(res.Err, ErrVolumeBooked) {
		t.Fatalf("to copy what is not there yet is answered with %v", res.Err)
	}
	w.work(1, abc...)
	for what, spoil := range map[string]func(*VolumeCreate){
		"smaller":            func(c *VolumeCreate) { c.SizeBytes = gib },
		"of another project": func(c *VolumeCreate) { c.Project = "other" }, "of nothing": func(c *VolumeCreate) { c.From = "d9" },
	} {
		c := clone
		if spoil(&c); w.do(c).Err == nil {
			t.Errorf("a copy %s is made", what)
		}
	}
	w.must(clone)
	if v := workOf(w.f.View().AssignmentFor("b"), "d2"); v == nil || v.Copy != "d1" {
		t.Fatalf("its host is told %+v", v)
	}
	w.must(w.class("class", 0, time.Hour))
	w.work(3, "a", "c")
	if n := w.f.View().AssignmentFor("a").Nodes[0]; n.Run || !strings.Contains(n.Wait, "being copied") || w.volume("course").Reservation != "" {
		t.Fatalf("the frontend runs: %v, waits: %q", n.Run, n.Wait)
	}
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, "a", "c")
	if res := w.do(VolumeDelete{ID: "d1"}); !errors.Is(res.Err, ErrVolumeBooked) || !strings.Contains(res.Err.Error(), "kept") {
		t.Errorf("to delete it is answered with %v", res.Err)
	}
	w.pass(3 * time.Hour)
	if d := w.volume("course"); !d.Overdue {
		t.Fatalf("it has expired while it was copied: %+v", d)
	}
	w.work(2, abc...)
	if all := w.f.View().DataVolumes(""); len(all) != 1 || all[0].Name != "kept" || !all[0].Made || all[0].From != "" {
		t.Errorf("after the copy there are %+v", all)
	}
}

// TestClusterGetsItsDataVolumeWhenTheCopyIsMade or given up.
func TestClusterGetsItsDataVolumeWhenTheCopyIsMade(t *testing.T) {
	for _, end := range []string{"made", "deleted"} {
		w := course(t, 0)
		w.work(1, abc...)
		w.must(VolumeCreate{ID: "d2", Name: "kept", Project: "studio", Host: "b", SizeBytes: 10 * gib, From: "d1"})
		w.must(w.class("class", 0, time.Hour))
		if end == "deleted" {
			w.must(VolumeDelete{ID: "d2"})
		}
		w.work(5, abc...)
		w.state("r1", api.StateActive)
		w.must(VolumeCreate{ID: "d3", Name: "late", Project: "studio", Host: "b", SizeBytes: 10 * gib, From: "d1"})
		if x, _ := w.f.View().Transfer("d3-fill"); x.Try.Way != model.WayMirror {
			t.Errorf("what a cluster uses is copied by %+v", x)
		}
	}
}

// TestSnapshotHasDataVolumes only where there are some: others can be read by programs that know none.
func TestSnapshotHasDataVolumes(t *testing.T) {
	if s := string(busy(t).releasedBytes()); !strings.Contains(s, `"Format":2,`) || strings.Contains(s, tabDataVolumes.name()) {
		t.Error("a state without data volumes has another format than before")
	}
	w := course(t, day)
	w.must(w.class("class", 0, time.Hour))
	saved := w.bytes()
	if !strings.Contains(string(w.releasedBytes()), `"Format":3,`) {
		t.Error("a state with data volumes has the format of states without")
	}
	g := New(quiet())
	if err := g.Restore(io.NopCloser(strings.NewReader(string(saved)))); err != nil {
		t.Fatal(err)
	}
	if err := CheckInvariants(g.View()); err != nil {
		t.Fatal(err)
	}
	if again := (&world{t: t, f: g}).bytes(); string(again) != string(saved) {
		t.Error("the restored state writes another snapshot")
	}
}
