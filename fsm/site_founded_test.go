package fsm

import (
	"errors"
	"testing"
	"time"

	"vcn/fsm/model"
)

func TestStateOfANewGroupKnowsWhatItMissed(t *testing.T) {
	w := formed(t)
	from := w.f.View().Clock()
	before := w.f.View().AssignmentFor("b").Version
	w.now = w.now.Add(time.Hour)
	w.must(GroupFounded{Era: 2, From: from})
	v := w.f.View()
	if gap := v.Gap(); v.Era() != 2 || !gap.From.Equal(from) || gap.To.Sub(from) < 59*time.Minute {
		t.Errorf("era %d, gap %v", v.Era(), v.Gap())
	}
	// What hosts have seen of the earlier group must not keep this one's word from them.
	if now := v.AssignmentFor("b").Version; now <= before || now != v.Index() {
		t.Errorf("the assignment of a host has version %d, after %d", now, before)
	}
	if res := w.do(GroupFounded{Era: 2, From: from}); !errors.Is(res.Err, ErrState) {
		t.Errorf("the same era again: %v", res.Err)
	}
}

// beginCensus restores the state as release 0.4 does.
func (w *world) beginCensus() {
	w.format = formatFourthRelease
	w.must(GroupFounded{Era: 1, From: w.now})
}

func TestCensusLastsUntilAllHostsHaveReportedOrItsTimeIsOver(t *testing.T) {
	for name, end := range map[string]func(*world){
		"the last host reports": func(w *world) { w.reportWith("c") },
		"it stays silent":       func(w *world) { w.pass(censusMax + time.Second) },
	} {
		w := restored(t, day)
		w.work(1, "a", "b")
		w.must(HostReport{Host: "c", Applied: 1})
		w.must(RemovalsAllow{})
		during := w.f.View().AssignmentFor("a").Census
		if end(w); !during || w.f.View().AssignmentFor("a").Census {
			t.Errorf("%s: want a census before that, and none after it; before: %v", name, during)
		}
	}
}

func TestCopyWithoutALabelIsTheDiskIfItsNodeHasSwitched(t *testing.T) {
	w := restored(t, day)
	w.reportWith("a", keptVolume("dv-1", model.DiskLabel{}))
	w.reportWith("b")
	w.must(RemovalsAllow{})
	w.reportWith("c", model.Object{Kind: model.KindPlace, ID: "dv-1", State: model.ObjReady, Digest: "a", Label: model.DiskLabel{Moves: 1}})
	if !w.assigned("a", "dv-1") || len(w.f.View().AssignmentFor("a").Discard) > 0 {
		t.Errorf("it is %+v", w.volume("course").Disk)
	}
}

func TestNewerDiskThatComesAfterTheOlderWasUsedWaitsForAnOperator(t *testing.T) {
	w := restored(t, day)
	w.must(w.class("class", 0, time.Hour))
	w.work(4, abc...)
	w.reportWith("a", keptVolume("dv-1", model.DiskLabel{Project: "studio", Name: "course", Moves: 1}))
	w.must(RemovalsAllow{})
	w.reportWith("b", model.Object{Kind: model.KindVolume, ID: "dv-1", State: model.ObjWorking})
	w.reportWith("b", model.Object{Kind: model.KindVolume, ID: "dv-1", State: model.ObjReady, Label: model.DiskLabel{Moves: 2}})
	if unknown := w.f.View().UnknownVolumes(); !w.assigned("b", "dv-1") || len(unknown) != 1 {
		t.Errorf("it is %+v, and unknown are %+v", w.volume("course").Disk, unknown)
	}
}

func TestAdoptedCopyOfABackupKeepsItsBooking(t *testing.T) {
	w := restored(t, day)
	w.must(VolumeBackup{ID: "dv-2", Volume: "dv-1", Host: "b"})
	w.must(GroupFounded{Era: 2, From: w.now})
	w.reportWith("b", keptVolume("dv-2", model.DiskLabel{}))
	w.must(VolumeAdopt{Host: "b", ID: "dv-2", Name: "found", Project: "studio"})
	if w.pass(time.Hour); len(w.f.View().BookingsOf("dv-2")) != 1 {
		t.Error("it has no booking")
	}
}

func TestTwoRestoresOfOneCopyGiveOutOtherMACs(t *testing.T) {
	macIn := func(era uint64) string {
		w := formed(t)
		w.must(GroupFounded{Era: era, From: w.now})
		w.endRecovery(w.unchanged())
		return w.must(w.lab("lab")).Reservation.Nodes[0].PrivateMAC
	}
	if first, second := macIn(1), macIn(2); first == second {
		t.Errorf("both give out %q", first)
	}
}
