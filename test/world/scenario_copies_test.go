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
