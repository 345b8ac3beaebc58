package world

import (
	"context"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

var thesis = api.VolumeRequest{Name: "thesis", Size: api.GiB}

// scheduleSnapshots has one hourly snapshot of a volume kept, and returns the first.
func (s *scenario) scheduleSnapshots(volume string) model.DataVolume {
	s.custody.schedule(series{volume, model.TransferSnapshot}, 1)
	s.do("schedule snapshots", func(ctx context.Context, c *control.Control) error {
		return c.ChangeVolume(ctx, somebody(), volume, api.VolumeChange{Snapshots: &api.VolumeSchedule{Every: "1h", Keep: 1}})
	})
	original, _ := s.log.view.DataVolume(volume)
	s.waitFor("a snapshot", func() bool {
		all := s.log.view.ScheduledSnapshots(&original)
		return len(all) > 0 && all[0].Made
	})
	s.run(time.Minute)
	return s.log.view.ScheduledSnapshots(&original)[0]
}

func (s *scenario) awaitTransfer(volume, stage string) {
	s.waitFor("a transfer that is "+stage, func() bool {
		return slices.ContainsFunc(s.log.view.Transfers(), func(x model.Transfer) bool { return x.Volume == volume && x.Stage == stage })
	})
}

func TestBackupThatFailsLateLeavesItsNodeToTheNextTransfer(t *testing.T) {
	playScenario(t, func(s *scenario) {
		volume := s.createVolume(thesis)
		s.startCluster(labWith(thesis.Name))
		s.do("back up", func(ctx context.Context, c *control.Control) error { return c.BackUpVolume(ctx, somebody(), volume) })
		s.awaitTransfer(volume, model.StageSaving)
		s.hold()
		to := s.beginMove(s.homes())
		s.custody.spoiled[volume] = time.Now()
		s.do("cancel the backup", func(ctx context.Context, c *control.Control) error { return c.CancelTransfer(ctx, somebody(), volume) })
		s.must("the end of the backup", fsm.CheckInvariants(s.log.view))
		s.goOn()
		s.waitFor("the move", func() bool { return s.storeOf(s.homes()) == to })
		s.wantClusterRunning()
	})
}
