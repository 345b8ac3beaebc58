package fsm

import (
	"errors"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

var threeDaily = model.Schedule{Every: day, Keep: 3}

// scheduled has the volume course with daily snapshots and backups, in a log format.
func scheduled(t *testing.T, format byte) *world {
	w := course(t, 0).inFormat(format)
	w.work(1, abc...)
	w.must(VolumeSchedule{ID: "d1", Snapshots: &threeDaily, Backups: &threeDaily})
	return w
}

// finishCopy reports each stage of the one transfer as done. The volume is at rest on host b.
func (w *world) finishCopy() {
	x := w.transfer()
	done := func(kind, id string) model.Object {
		return model.Object{Kind: kind, ID: id, Migration: x.Try.Index, State: model.ObjReady, Digest: "4f2a91c7"}
	}
	w.reportWith("b", done(model.KindOutgoing, x.Volume), done(model.KindIncoming, x.Into), done(model.KindBackup, x.Into))
}

func (w *world) scheduledSnapshot() model.DataVolume {
	w.must(VolumeCreate{ID: "s1", Name: "monday", Project: "studio", Host: "b", SizeBytes: 10 * gib, From: "d1", Scheduled: true})
	w.finishCopy()
	return w.volume("monday")
}

func TestScheduledCopiesGetTheirRetentionFromTheSeventhReleaseOn(t *testing.T) {
	for format, want := range map[byte]time.Duration{formatSixthRelease: 0, formatSeventhRelease: 3 * day} {
		w := scheduled(t, format)
		if s := w.scheduledSnapshot(); s.KeptUntil.IsZero() != (want == 0) || want > 0 && s.KeptUntil.Sub(s.Created) != want {
			t.Errorf("in format %d a snapshot of %v is kept until %v", format, s.Created, s.KeptUntil)
		}
		w.must(VolumeBackup{ID: "b1", Volume: "d1", Host: "b", Scheduled: true})
		w.must(VolumeSchedule{ID: "d1", Backups: &model.Schedule{Declined: true}})
		if save := w.transfer().Try.Save; save.Retention != want || save.Scheduled() != (want > 0) {
			t.Errorf("in format %d a backup whose schedule has just ended is saved as %+v", format, save)
		}
	}
}

func TestLeaderCannotDeleteASnapshotBeforeItsRetentionEnds(t *testing.T) {
	w := scheduled(t, formatSeventhRelease)
	expire := VolumeDelete{ID: w.scheduledSnapshot().ID, Cause: api.CauseSurplus}
	refused := func(when string) {
		if res := w.do(expire); !errors.Is(res.Err, ErrChanged) {
			t.Fatalf("%s: %v", when, res.Err)
		}
	}
	w.must(VolumeSchedule{ID: "d1", Snapshots: &model.Schedule{Declined: true}})
	w.pass(3*day - time.Minute)
	refused("within its retention")
	w.must(VolumeSchedule{ID: "d1", Snapshots: &threeDaily})
	w.pass(day)
	refused("among the latest ones")
	w.must(VolumeSchedule{ID: "d1", Snapshots: &model.Schedule{Declined: true}})
	w.must(expire)
}

func TestADeletionDoesNotShortenTheRetentionOfAnEarlierSchedule(t *testing.T) {
	w := scheduled(t, formatSeventhRelease)
	w.must(VolumeSchedule{ID: "d1", Snapshots: &model.Schedule{Every: 10 * day, Keep: 9}})
	s := w.scheduledSnapshot()
	w.must(VolumeSchedule{ID: "d1", Snapshots: &threeDaily})
	w.must(VolumeDelete{ID: "d1"})
	if got := w.volume("monday").Expires; !got.Equal(s.Created.Add(90 * day)) {
		t.Errorf("a snapshot of %v expires at %v", s.Created, got)
	}
}

func TestAnUpgradeGivesSnapshotsTheirRetention(t *testing.T) {
	w := scheduled(t, formatSixthRelease)
	made := w.scheduledSnapshot().Created
	w.upgrade()
	if got := w.volume("monday").KeptUntil; !got.Equal(made.Add(3 * day)) {
		t.Errorf("a snapshot of %v is kept until %v", made, got)
	}
}

func TestOnlyAReducedScheduleBeginsAnew(t *testing.T) {
	w := scheduled(t, formatSeventhRelease)
	began := w.volume("course").Backups.Since
	w.pass(time.Hour)
	w.must(VolumeSchedule{ID: "d1", Backups: &model.Schedule{Every: day, Keep: 4}})
	raised := w.volume("course").Backups.Since
	w.must(VolumeSchedule{ID: "d1", Backups: &model.Schedule{Every: time.Hour, Keep: 4}})
	if reduced := w.volume("course").Backups.Since; began.IsZero() || !raised.Equal(began) || reduced.Sub(began) < time.Hour {
		t.Errorf("it begins at %v, at %v once it keeps more, and at %v once it is shorter", began, raised, reduced)
	}
}

func TestTheStateRecordsHowAVolumeWithBackupsHasGone(t *testing.T) {
	for name, c := range map[string]struct{ purge, lost, emptied bool }{
		"deleted": {}, "purged": {purge: true}, "lost": {lost: true}, "lost and purged": {purge: true, lost: true}, "emptied": {lost: true, emptied: true},
	} {
		w := course(t, 0)
		w.work(1, abc...)
		w.must(VolumeBackup{ID: "b1", Volume: "d1", Host: "b"})
		w.finishCopy()
		if c.lost {
			w.must(HostStatusSet{Host: "b", Status: model.HostDead})
			w.must(HostForget{Host: "b", Reason: "it burnt", By: "an operator", Notice: "signed", KeepsClusters: true})
		}
		if c.emptied {
			w.must(VolumeRefill{Volume: "d1", Host: "a"})
		}
		w.must(VolumeDelete{ID: "d1", Purge: c.purge})
		v, staysLost := w.f.View(), c.lost && !c.emptied
		all := v.GoneVolumes()
		if len(all) != 1 || all[0].Removed.IsZero() || v.Purged("d1") != c.purge || all[0].Lost != staysLost || (len(all[0].Emptied) == 1) != c.emptied {
			t.Errorf("%s: the records are %+v", name, all)
		}
		if res := w.do(BackupsExpire{Volume: "d1"}); (res.Err != nil) != staysLost {
			t.Errorf("%s: to expire its backups: %v", name, res.Err)
		}
	}
}

func TestAPurgeIsRecordedForSnapshotsAlone(t *testing.T) {
	w := scheduled(t, formatSeventhRelease)
	w.scheduledSnapshot()
	if w.must(VolumeDelete{ID: "d1", Purge: true}); !w.f.View().Purged("d1") {
		t.Errorf("the records are %+v", w.f.View().GoneVolumes())
	}
}

func TestAVolumeWithoutCopiesLeavesNoRecord(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.must(VolumeDelete{ID: "d1", Purge: true})
	if res := w.do(BackupsExpire{Volume: "d1"}); len(w.f.View().GoneVolumes()) > 0 || !errors.Is(res.Err, ErrChanged) {
		t.Errorf("the records are %+v, and to expire backups: %v", w.f.View().GoneVolumes(), res.Err)
	}
}

func TestAPruneDoesNotEndALaterRequest(t *testing.T) {
	w := formed(t)
	w.must(PruneAsk{Volume: "d1"})
	w.must(PruneAsk{})
	began := w.f.View().Index()
	w.must(PruneAsk{Volume: "d1"})
	w.must(PruneDone{Volumes: []string{"", "d1"}, Began: began})
	if left := w.f.View().PendingPrunes(); len(left) != 1 || left[0].Volume != "d1" {
		t.Errorf("pending are %+v", left)
	}
}
