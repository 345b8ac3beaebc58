package world

import (
	"context"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestOperatorIsToldThatARestoreHasFailedOnItsBackup(t *testing.T) {
	playLoss(t, func(s *scenario) {
		store, _ := s.loseHomes(mailedLab("lab"), 1)
		s.damagedBackup = s.volume(s.homes()).SavedAs
		s.forget(store, true)
		s.run(time.Hour)
		s.wantEvent(fsm.EventBackupUnreadable, "studio/lab.homes is still lost")
		s.wantEvent("repository.check_asked", "by vcn")
		s.wantFinding(api.FindingLost, "")
		found, _ := s.findings()
		for _, f := range found {
			s.require(f.Kind != api.FindingLost || strings.Contains(f.Things[0], "its restore has failed"), "the doctor finds %+v", f)
		}
		var loss api.HostLoss
		s.do("look", func(ctx context.Context, c *control.Control) (err error) {
			loss, err = c.Loss(ctx, store.id, api.ForgetRequest{Restore: true})
			return err
		})
		s.require(strings.Contains(loss.Data[0].Effect, "has failed"), "the dry run says %+v", loss.Data)
	})
}

func TestResumeSaysThatAClusterWaitsForItsLostHomes(t *testing.T) {
	playLoss(t, func(s *scenario) {
		s.startCluster(mailedLab("lab"))
		s.parkSoon()
		store := s.storeOf(s.homes())
		s.burn(store)
		s.forget(store, false)
		s.run(time.Minute)
		slot := api.Slot{Start: api.StartAsap, For: "2h"}
		var plan api.Plan
		s.do("plan", func(ctx context.Context, c *control.Control) (err error) {
			plan, err = c.PlanResume(ctx, caller.Caller{}, s.id, slot)
			return err
		})
		s.require(strings.Contains(plan.Warning, "vcnctl volume restore lab.homes --empty"), "the plan warns of %q", plan.Warning)
		s.do("resume", func(ctx context.Context, c *control.Control) error {
			return errOf(c.Resume(ctx, somebody(), s.id, slot))
		})
		s.run(10 * time.Minute)
		s.wantCondition("Without a choice lab waits until its slot ends")
	})
}
