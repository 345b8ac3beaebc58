package fsm

import (
	"strings"
	"testing"
	"time"

	"vcn/fsm/model"
)

// transfer returns the transfer that is shown for the data volume "course".
func (w *world) transfer() model.Transfer {
	w.t.Helper()
	x, _ := w.f.View().TransferOf(new(w.volume("course")))
	return x
}

// awaitDeadline advances the clock to the next deadline, which must be at want.
func (w *world) awaitDeadline(want time.Time) {
	w.t.Helper()
	if at, ok := w.f.View().NextDeadline(); !ok || !at.Equal(want) {
		w.t.Fatalf("the next deadline is %v (%v), want %v", at, ok, want)
	}
	w.now = want
	w.must(ClockAdvance{})
}

func TestTimeAloneEndsATransferThatKeepsFailing(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.must(DiskMove{ID: "x1", Volume: "d1", To: "a"})
	report := w.obedient("b")
	report.Objects = append(report.Objects, model.Object{Kind: model.KindOutgoing, ID: "d1", Migration: w.transfer().Try.Index, State: model.ObjFailed, Message: "bad block"})
	w.must(report)

	w.awaitDeadline(w.f.View().Clock().Add(model.FailingMax))
	if x := w.transfer(); x.Stage != model.StageFailed {
		t.Fatalf("after %s of failures the move is %+v", model.FailingMax, x)
	}
	w.awaitDeadline(w.f.View().Clock().Add(model.FailedKept))
	if x := w.transfer(); x.ID != "" {
		t.Errorf("after %s more the move is still there: %+v", model.FailedKept, x)
	}
}

// A deadline that no ClockAdvance clears would make the leader write to the log without end.
func TestFailedRestoreHasNoDeadlineWhileAReservationNamesItsVolume(t *testing.T) {
	w := formed(t)
	w.must(VolumeCreate{ID: "d1", Name: "course", Project: "studio", Host: "b", SizeBytes: 10 * gib, Backup: "4f2a91c7"})
	w.must(w.class("class", day, time.Hour))
	w.must(TransferCancel{ID: "d1-fill"})
	w.pass(model.FailedKept + time.Second)
	if at, _ := w.f.View().NextDeadline(); !at.After(w.now) || w.transfer().Stage != model.StageFailed {
		t.Errorf("at %v the next deadline is %v, and the restore is %+v", w.now, at, w.transfer())
	}
}

func TestRepeatedMoveHidesTheFailureOfTheFirst(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.must(DiskMove{ID: "x1", Volume: "d1", To: "a"})
	w.must(TransferCancel{ID: "x1"})
	w.must(DiskMove{ID: "x2", Volume: "d1", To: "a"})
	try := w.transfer().Try.Index
	w.must(HostReport{Host: "b", Applied: try, Objects: []model.Object{{Kind: model.KindOutgoing, ID: "d1", Migration: try, State: model.ObjReady}}})
	w.must(HostReport{Host: "a", Applied: try, Objects: []model.Object{{Kind: model.KindIncoming, ID: "d1", Migration: try, State: model.ObjReady}}})
	if d, x := w.volume("course"), w.transfer(); !d.Location().On("a") || x.ID != "" {
		t.Errorf("the volume is on %s, and shows the transfer %+v", d.Location().Server(), x)
	}
}

func TestEventSaysWhenACopyMayNotBeOfAFrozenFileSystem(t *testing.T) {
	snapshot := VolumeCreate{ID: "d2", Name: "copy", Project: "studio", Host: "b", SizeBytes: 10 * gib, From: "d1"}
	backup := VolumeBackup{ID: "d2", Volume: "d1", Host: "b"}
	for name, c := range map[string]struct {
		begin       Command
		guest       string        // what the node's host says of the freeze
		clone       time.Duration // from the freeze until the clone
		event, want string
	}{
		"snapshot in time":     {snapshot, "", time.Second, "volume.ready", ""},
		"snapshot after thaw":  {snapshot, "", 21 * time.Second, "volume.ready", "it may be as after a power cut"},
		"snapshot, not frozen": {snapshot, "no answer", time.Second, "volume.ready", "it is as after a power cut: no answer"},
		"backup in time":       {backup, "", time.Second, "volume.saved", ""},
		"backup after thaw":    {backup, "", 21 * time.Second, "volume.saved", "it may be as after a power cut"},
		"backup, not frozen":   {backup, "no answer", time.Second, "volume.saved", "it is as after a power cut: no answer"},
	} {
		t.Run(name, func(t *testing.T) {
			w := course(t, 0)
			b, _ := w.f.View().Host("b")
			b.SharesBlocks = true
			w.must(HostRegister{Host: b})
			w.work(1, abc...)
			w.must(w.class("class", 0, time.Hour))
			w.work(4, abc...)
			w.must(c.begin)
			try := w.transfer().Try
			done := func(host, kind, id, message string) {
				report := w.obedient(host)
				report.Objects = append(report.Objects, model.Object{Kind: kind, ID: id, Migration: try.Index, State: model.ObjReady, Message: message})
				w.must(report)
			}
			done("b", model.KindOutgoing, "d1", "")
			done("a", model.KindMirror, nodeID(try.User.Reservation, try.User.Node), c.guest)
			w.pass(c.clone)
			done("b", model.KindIncoming, "d2", "")
			w.work(1, "a")
			w.pass(time.Minute) // the file system need not be frozen while a backup is saved
			done("b", model.KindBackup, "d2", "")
			got := w.f.View().LastEvents(1, func(e *model.Event) bool { return e.Kind == c.event })[0].Message()
			if !strings.Contains(got, c.want) || c.want == "" && strings.Contains(got, "power cut") {
				t.Errorf("the event says %q, want %q", got, c.want)
			}
		})
	}
}

func TestBackupOfAScheduleIsShownAsAutomatic(t *testing.T) {
	w := course(t, 0)
	w.must(VolumeBackup{ID: "d2", Volume: "d1", Host: "b", Scheduled: true})
	if shown := w.f.View().ShowTransfer(new(w.transfer())); !shown.Automatic {
		t.Errorf("it is shown as %+v", shown)
	}
}
