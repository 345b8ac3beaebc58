package fsm

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func (w *world) keepDeleted(d time.Duration) {
	p := Policy{}.OrDefault()
	p.KeepDeleted = d
	w.must(PolicySet{Policy: p})
}

func (w *world) assigned(host, volume string) bool {
	return workOf(w.f.View().AssignmentFor(host), volume) != nil
}

func (w *world) hasEvent(kind string) bool {
	return len(w.f.View().LastEvents(1, func(e *model.Event) bool { return e.Kind == kind })) > 0
}

// reportWith is an obedient report, in which these objects are added or replace others.
func (w *world) reportWith(host string, more ...model.Object) {
	w.t.Helper()
	report := w.obedient(host)
	report.Objects = append(report.Objects, more...)
	w.must(report)
}

func TestOnlyOneFileLetsDataGo(t *testing.T) {
	lets := regexp.MustCompile(`del\(tab(Data)?Volumes|\.GoneIndex(, [\w.]+)* = |\.Discard = cause|dropData\(`)
	for _, file := range sources(t, ".") {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if found := lets.Find(src); (found != nil) != (filepath.Base(file) == "disk_deletion.go") {
			t.Errorf("%s has %q: data goes by deleteData, deleteDisk and discard", file, found)
		}
	}
}

func TestDeletedVolumeGivesUpItsNameAndStaysForItsTime(t *testing.T) {
	w := course(t, 0)
	w.keepDeleted(3 * day)
	w.work(1, abc...)
	w.must(VolumeDelete{ID: "d1"})
	if v := w.f.View(); len(v.DataVolumes("")) != 0 || len(v.BookingsOf("d1")) != 1 || len(v.DeletedVolumes("studio")) != 1 {
		t.Fatalf("there are the volumes %+v, and the bookings %+v", v.DataVolumes(""), v.Bookings())
	}
	w.must(VolumeCreate{ID: "d2", Name: "course", Project: "studio", Host: "b", SizeBytes: gib})
	if res := w.do(VolumeUndelete{ID: "d1", Name: "course"}); !errors.Is(res.Err, ErrNameTaken) {
		t.Errorf("taking it back under a name in use: %v", res.Err)
	}
	if w.pass(3*day - time.Minute); !w.assigned("b", "d1") {
		t.Fatal("it goes before its time")
	}
	w.must(VolumeUndelete{ID: "d1", Name: "old"})
	if w.pass(day); w.volume("old").SizeBytes != 10*gib || len(w.f.View().BookingsOf("d1")) != 1 {
		t.Fatalf("it came back as %+v", w.volume("old"))
	}
	w.must(VolumeDelete{ID: "d1"})
	if w.pass(3*day + time.Second); w.assigned("b", "d1") || len(w.f.View().BookingsOf("d1")) > 0 || !w.hasEvent("volume.purged") {
		t.Error("it stays or is booked after its time, or goes without an event")
	}
}

func TestLeaderCannotDeleteAVolumeInUseForAnyOfItsCauses(t *testing.T) {
	w := course(t, 0)
	for _, cause := range []api.DeletionCause{api.CauseRoom, api.CauseSurplus, api.CauseExpired, api.CauseEmpty} {
		if res := w.do(VolumeDelete{ID: "d1", Cause: cause, Purge: true}); !errors.Is(res.Err, ErrChanged) {
			t.Errorf("%s: %v", cause, res.Err)
		}
	}
}

func TestDeletedVolumeStaysWhenItsBackupFails(t *testing.T) {
	for name, c := range map[string]struct {
		end   Command
		stays bool
	}{
		"its target is lost": {HostStatusSet{Host: "a", Status: model.HostDead}, true},
		"it is cancelled":    {TransferCancel{ID: "x"}, false},
	} {
		w := course(t, 0)
		w.work(1, abc...)
		w.must(VolumeBackup{ID: "x", Volume: "d1", Host: "a"})
		if w.must(VolumeDelete{ID: "d1"}); !w.assigned("b", "d1") {
			t.Fatal("it goes while it is backed up")
		}
		w.must(c.end)
		if w.pass(day); w.assigned("b", "d1") != c.stays {
			t.Errorf("%s: want it to stay: %v", name, c.stays)
		}
	}
}

func TestNextProjectOfANameFindsNoDeletedVolumes(t *testing.T) {
	w := course(t, 0)
	w.keepDeleted(day)
	w.work(1, abc...)
	w.must(VolumeDelete{ID: "d1"})
	w.must(ProjectRemove{Name: "studio"})
	if v := w.f.View(); v.HasDeleted() || !v.ProjectSince("studio").Equal(v.Clock().Add(time.Nanosecond)) {
		t.Errorf("the name is new since %v, and has %+v", v.ProjectSince("studio"), v.DeletedVolumes(""))
	}
}

// restored returns a world whose state was restored, and has the volume dv-1 on host b.
func restored(t *testing.T, kept time.Duration) *world {
	w := formed(t)
	w.must(VolumeCreate{ID: "dv-1", Name: "course", Project: "studio", Host: "b", SizeBytes: gib, Expires: w.now.Add(kept)})
	w.work(1, abc...)
	w.beginCensus()
	return w
}

func keptVolume(id string, label model.DiskLabel) model.Object {
	return model.Object{Kind: model.KindVolume, ID: id, State: model.ObjKept, SizeBytes: gib, Label: label}
}

func TestRestoredStateTakesTheNewerOfTwoDisks(t *testing.T) {
	missing := []model.Object{{Kind: model.KindVolume, ID: "dv-1", State: model.ObjFailed, Message: model.DataGone}}
	for name, c := range map[string]struct {
		onB       []model.Object
		onA       model.DiskLabel
		host      string
		discarded bool
	}{
		"it has moved":                        {missing, model.DiskLabel{Project: "studio", Name: "course", Moves: 1}, "a", false},
		"an older release has moved it":       {missing, model.DiskLabel{}, "a", false},
		"the old host still has the original": {nil, model.DiskLabel{Project: "studio", Name: "course", Moves: 1}, "a", false},
		"a move has left half a copy":         {nil, model.DiskLabel{}, "b", true},
		"neither is newer":                    {nil, model.DiskLabel{Project: "studio", Name: "course", Moves: 0}, "b", false},
		"it has moved back": {[]model.Object{{Kind: model.KindVolume, ID: "dv-1", State: model.ObjReady, Label: model.DiskLabel{Moves: 2}}},
			model.DiskLabel{Project: "studio", Name: "course", Moves: 1}, "b", true},
	} {
		t.Run(name, func(t *testing.T) {
			w := restored(t, day)
			w.reportWith("a", keptVolume("dv-1", c.onA))
			w.reportWith("b", c.onB...)
			w.reportWith("c")
			w.must(RemovalsAllow{})
			discarded := slices.Contains(w.f.View().AssignmentFor("a").Discard, "dv-1")
			if !w.assigned(c.host, "dv-1") || discarded != c.discarded || w.hasEvent("volume.lost") {
				t.Errorf("it is %+v; discarded on a: %v; called lost: %v", w.volume("course").Disk, discarded, w.hasEvent("volume.lost"))
			}
		})
	}
}

func TestOnlyAWholeCopyReplacesTheDiskOfAForgottenHost(t *testing.T) {
	for label, whole := range map[model.DiskLabel]bool{{}: false, {Project: "studio", Name: "course", Moves: 1}: true} {
		w := recovered(t)
		w.reportWith("a", keptVolume("dv-1", label))
		w.must(HostStatusSet{Host: "b", Status: model.HostDead})
		w.must(HostForget{Host: "b", Notice: "signed"})
		if unknown := w.f.View().UnknownVolumes(); w.assigned("a", "dv-1") != whole || !whole && len(unknown) != 1 {
			t.Errorf("with the label %+v it is %+v, and unknown are %+v", label, w.volume("course").Disk, unknown)
		}
	}
}

func TestUnknownDataWaitsForAnOperator(t *testing.T) {
	w := restored(t, time.Hour)
	w.pass(2 * time.Hour) // its owner may have kept it longer
	w.reportWith("b", keptVolume("dv-1", model.DiskLabel{Project: "studio", Name: "course", Moves: 0}), keptVolume("h-2", model.DiskLabel{Project: "studio", Name: "lab.homes", Moves: 0}), keptVolume("of-a-node", model.DiskLabel{}))
	w.must(RemovalsAllow{})
	if v := w.f.View(); len(v.UnknownVolumes()) != 2 || !slices.Equal(v.AssignmentFor("b").Discard, []string{"of-a-node"}) {
		t.Fatalf("unknown are %+v, and discarded %v", v.UnknownVolumes(), v.AssignmentFor("b").Discard)
	}
	w.must(VolumeAdopt{Host: "b", ID: "dv-1", Name: "course", Project: "studio"})
	if res := w.do(VolumeDiscard{Host: "b", ID: "dv-1"}); !errors.Is(res.Err, ErrNotFound) {
		t.Errorf("discarding what was adopted: %v", res.Err)
	}
	w.must(VolumeDiscard{Host: "b", ID: "h-2"})
	if a := w.f.View().AssignmentFor("b"); !workOf(a, "dv-1").Made || !slices.Equal(a.Discard, []string{"h-2", "of-a-node"}) {
		t.Errorf("the host is told %+v", a)
	}
}

func TestRestoredStateGoesBeyondTheGenerationThatAHostServes(t *testing.T) {
	w := restored(t, day)
	id := w.must(w.class("class", 0, time.Hour)).Reservation.ID
	w.work(4, abc...)
	front := w.get(id).Nodes[0]
	w.reportWith("b", model.Object{Kind: model.KindVolume, ID: "dv-1", State: model.ObjFailed, Generation: 9})
	if d, n := w.volume("course"), w.get(id).Nodes[0]; d.Generation <= 9 || n.Generation <= front.Generation {
		t.Errorf("the volume has generation %d, and its frontend %d", d.Generation, n.Generation)
	}
}

func TestRestoredStateRestartsAMachineThatRanBeforeItsDiskWasMade(t *testing.T) {
	w := restored(t, day)
	id := w.must(w.class("class", 0, time.Hour)).Reservation.ID
	worker := w.get(id).Nodes[1]
	w.must(HostReport{Host: "c", Applied: w.f.View().AssignmentFor("c").Index, Objects: []model.Object{
		{Kind: model.KindNode, ID: nodeID(id, worker.Name), Reservation: id, Node: worker.Name, State: model.ObjReady, Generation: worker.Generation}}})
	w.work(3, "b", "a")
	if n := w.get(id).Nodes[1]; n.Generation == worker.Generation {
		t.Errorf("the machine goes on without its disk: %+v", n)
	}
}

func TestBookedCopyOutlivesAnOriginalThatARestoredStateFindsElsewhere(t *testing.T) {
	for name, label := range map[string]model.DiskLabel{"it was made": {Project: "studio", Name: "course"}, "it was never made": {}} {
		t.Run(name, func(t *testing.T) {
			w := formed(t)
			w.must(VolumeCreate{ID: "dv-1", Name: "original", Project: "studio", Host: "b", SizeBytes: gib})
			w.work(1, abc...)
			w.must(VolumeCreate{ID: "dv-2", Name: "course", Project: "studio", Host: "b", SizeBytes: gib, From: "dv-1"})
			w.must(w.class("class", 0, time.Hour))
			w.beginCensus()
			w.reportWith("b", model.Object{Kind: model.KindVolume, ID: "dv-2", State: model.ObjWorking, Label: label})
			w.reportWith("a", keptVolume("dv-1", model.DiskLabel{Project: "studio", Name: "original", Moves: 1}))
			d := w.volume("course")
			x, _ := w.f.View().TransferOf(&d)
			if whole := label.Name != ""; !w.assigned("a", "dv-1") || !d.Present() || d.Made != whole || (x.Failed == "") != whole {
				t.Errorf("the copy is %+v, with the transfer %+v", d, x)
			}
		})
	}
}

func TestRestoredStateLiftsNoBarOfAHostThatHasNotReported(t *testing.T) {
	w := restored(t, day)
	store, lost := testHost("b", api.ClassStorage), testHost("c", api.ClassCompute)
	store.ID, store.Name, store.Shared, lost.StoreAddr = "ceph", "ceph", true, "192.0.2.3"
	w.must(HostRegister{store})
	w.must(HostRegister{lost})
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.work(1, "a", "b", "ceph")
	before := w.f.View().AssignmentFor("ceph")
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	w.work(1, "c")
	if now := w.f.View().AssignmentFor("ceph"); before.Census || len(before.Clients) != 0 || len(now.Clients) != 1 || now.Version == before.Version {
		t.Errorf("the store is told %+v, and after the report %+v", before, now)
	}
}

func TestStoreChangesItsLevelOnlyWithAMargin(t *testing.T) {
	var r model.StoreRoom
	for _, step := range []struct {
		free int64
		want api.RoomLevel
	}{{500, api.RoomEnough}, {99, api.RoomLow}, {110, api.RoomLow}, {19, api.RoomFull}, {22, api.RoomFull}, {30, api.RoomLow}, {130, api.RoomEnough}} {
		if r = r.Measured(1000*gib, step.free*gib); r.Level != step.want {
			t.Errorf("with %d of 1000 GiB it is %s, want %s", step.free, r.Level, step.want)
		}
	}
	if r.Measured(1000*gib, 131*gib) != r {
		t.Error("a small change is news")
	}
}

func TestRestoredStateLearnsThatAVolumeHasGrown(t *testing.T) {
	w := restored(t, day)
	w.now = w.now.Add(time.Minute)
	w.must(VolumeCreate{ID: "dv-2", Name: "later", Project: "studio", Host: "b", SizeBytes: gib})
	report := w.obedient("b")
	for i := range report.Objects {
		report.Objects[i].SizeBytes = 2 * gib
	}
	w.must(report)
	for id, want := range map[string]int64{"dv-1": 2 * gib, "dv-2": gib} {
		if v, _ := w.f.View().DataVolume(id); v.SizeBytes != want || v.ServedBytes != want {
			t.Errorf("%s has %d bytes and serves %d, want %d", id, v.SizeBytes, v.ServedBytes, want)
		}
	}
}

func TestHomesOfAClusterThatIsYetToStartCannotBeAdopted(t *testing.T) {
	w := restored(t, day)
	c := w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a"}, in: time.Hour, so: time.Hour})
	c.Reservations[0].Nodes[0].HomeBytes = gib
	id := w.must(c).Reservation.ID
	w.reportWith("a", keptVolume(homeDiskID(id), model.DiskLabel{Project: "studio", Name: "lab.homes"}))
	adopt := VolumeAdopt{Host: "a", ID: homeDiskID(id), Name: "found", Project: "studio"}
	if err := w.do(adopt).Err; !errors.Is(err, ErrState) {
		t.Fatalf("the adoption answers %v", err)
	}
	w.must(ReservationRelease{ID: id})
	w.must(adopt)
}

func TestDiskOfAnEndedWorkerGoesAlsoWhereItHasMovedInAGap(t *testing.T) {
	w, id := drainable(t)
	disk := w.get(id).Nodes[1].Volume
	w.beginCensus()
	w.must(ReservationRelease{ID: id})
	w.work(1, "b", "c")
	w.reportWith("a", keptVolume(disk, model.DiskLabel{Moves: 1}))
	w.must(RemovalsAllow{})
	if got := w.f.View().AssignmentFor("a").Discard; !slices.Contains(got, disk) {
		t.Errorf("its new host discards %v", got)
	}
}
