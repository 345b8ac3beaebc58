package control_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// withPrune runs a cluster whose schedule makes a backup surplus every 15 minutes.
func withPrune(t *testing.T, mayDelete bool, prune func(context.Context) error, f func(*testing.T, *dataSite)) {
	s := &dataSite{}
	list := func(context.Context, string) ([]api.Backup, error) { return s.forget(), nil }
	forget := func(_ context.Context, ids []string) error {
		if !mayDelete {
			return errors.New("access denied")
		}
		s.forget(ids...)
		return nil
	}
	leadInTurns(t, controltest.Options{Backups: list, ForgetBackups: forget, PruneBackups: prune}, func(t *testing.T, r *controltest.Rig, nextLeader func()) {
		s.Rig, s.t, s.nextLeader = r, t, nextLeader
		r.KeepDeleted("0s")
		s.lab(func(s *api.Spec) {
			s.Slot.For = "24h"
			s.HomeBackups = &api.Schedule{Every: "15m", Keep: 1}
		})
		f(t, s)
	})
}

func TestAPruneFollowsAForgetAndIsRepeatedAfterARest(t *testing.T) {
	var prunes atomic.Int32
	full := errors.New("no space left on device")
	failOnce := func(context.Context) error {
		if prunes.Add(1) == 1 {
			return full
		}
		return nil
	}
	withPrune(t, true, failOnce, func(t *testing.T, s *dataSite) {
		want := func(when string, n int32, failure error) {
			if got := s.Control.PruneFailure(); prunes.Load() != n || !errors.Is(got, failure) {
				t.Fatalf("%s there were %d prunes, and the failure is %v", when, prunes.Load(), got)
			}
		}
		want("before any forget", 0, nil)
		s.pass(50)
		want("after several", 1, full)
		time.Sleep(6 * time.Hour)
		s.pass(10)
		want("after the rest", 2, nil)
	})
}

func TestAnAppendOnlyRepositoryIsNotPruned(t *testing.T) {
	prune := func(context.Context) error {
		t.Error("it is pruned")
		return nil
	}
	withPrune(t, false, prune, func(t *testing.T, s *dataSite) {
		s.pass(30)
		if len(s.events("volume.backup_deleted")) == 0 {
			t.Error("no forget was tried")
		}
	})
}

func TestAPruneGivesWayToARestore(t *testing.T) {
	var pruning atomic.Bool
	endless := func(ctx context.Context) error {
		pruning.Store(true)
		defer pruning.Store(false)
		<-ctx.Done()
		return ctx.Err()
	}
	withPrune(t, true, endless, func(t *testing.T, s *dataSite) {
		s.pass(20)
		before := pruning.Load()
		_, err := s.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "restored", Project: "studio", Backup: s.forget()[0].ID})
		s.must(err)
		time.Sleep(2 * time.Second)
		during := pruning.Load()
		s.must(s.Control.PruneFailure())
		s.pass(8)
		if !before || during || !pruning.Load() {
			t.Errorf("it prunes before the restore: %t, during it: %t, after it: %t", before, during, pruning.Load())
		}
	})
}

func TestTheNextLeaderRepeatsAPruneThatHasFailed(t *testing.T) {
	var prunes atomic.Int32
	failOnce := func(context.Context) error {
		if prunes.Add(1) == 1 {
			return errors.New("no space left on device")
		}
		return nil
	}
	withPrune(t, true, failOnce, func(t *testing.T, s *dataSite) {
		s.pass(25)
		failed := prunes.Load()
		s.nextLeader()
		if s.pass(1); failed != 1 || prunes.Load() != 2 || len(s.FSM.View().PendingPrunes()) > 0 {
			t.Errorf("%d prunes, then %d, and %+v are pending", failed, prunes.Load(), s.FSM.View().PendingPrunes())
		}
	})
}
