package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// checkedRepository answers checks as a test says, and notes what they were to read.
type checkedRepository struct {
	mu     sync.Mutex
	damage *model.RepositoryDamage
	away   error
	asked  []string
}

func (r *checkedRepository) check(_ context.Context, part, parts int, suspects []string) (*model.RepositoryDamage, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked = append(r.asked, fmt.Sprintf("%d/%d%v", part, parts, suspects))
	return r.damage, r.away
}

func (r *checkedRepository) set(damage *model.RepositoryDamage, away error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.damage, r.away = damage, away
}

// want compares the checks since its last call.
func (r *checkedRepository) want(t *testing.T, when string, checks ...string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.asked, checks) {
		t.Errorf("%s the checks were %q, want %q", when, r.asked, checks)
	}
	r.asked = nil
}

func withChecks(t *testing.T, f func(*testing.T, *dataSite, *checkedRepository)) {
	s, repository := &dataSite{}, &checkedRepository{}
	list := func(context.Context, string) ([]api.Backup, error) { return s.forget(), nil }
	forget := func(_ context.Context, ids []string) error { s.forget(ids...); return nil }
	lead(t, controltest.Options{Backups: list, ForgetBackups: forget, CheckBackups: repository.check}, func(t *testing.T, r *controltest.Rig) {
		s.Rig, s.t = r, t
		f(t, s, repository)
	})
}

func TestTheRepositoryIsReadEachWeekAndAFailedCheckIsRepeatedEachHour_Slow(t *testing.T) {
	withChecks(t, func(t *testing.T, s *dataSite, r *checkedRepository) {
		const week = 7 * 24 * time.Hour
		time.Sleep(week - time.Hour)
		r.want(t, "in the first week")
		r.set(nil, errors.New("no answer in time"))
		time.Sleep(150 * time.Minute)
		r.want(t, "while it is away", "1/1[]", "1/1[]")
		if got := s.FSM.View().RepositoryCheck(); got.Failure != "no answer in time" || got.Damage != nil || len(s.events("repository.check_failed")) != 1 {
			t.Errorf("the state has %+v, and the events are %v", got, s.events("repository.check_failed"))
		}
		r.set(nil, nil)
		time.Sleep(24 * time.Hour)
		r.want(t, "once it is back", "1/1[]")
	})
}

func TestAVolumeFallsBackToItsLatestSoundBackupUntilTheRepair(t *testing.T) {
	withChecks(t, func(t *testing.T, s *dataSite, r *checkedRepository) {
		s.KeepDeleted("0s")
		s.lab(func(s *api.Spec) {
			s.Slot.For = "24h"
			s.HomeBackups = &api.Schedule{Every: "15m", Keep: 3}
		})
		s.pass(20)
		before := s.forget()
		sound, hit := before[len(before)-2], before[len(before)-1]
		r.set(&model.RepositoryDamage{Cause: "bad", Packs: []string{"p"}, Backups: []string{hit.ID}, Volumes: []string{"studio/lab.homes"}}, nil)
		s.must(s.Control.CheckRepository(t.Context(), op, api.BackupCheckRequest{}))
		s.pass(70)
		r.want(t, "after the request", "1/1[]", "0/0[p]")
		if d := s.FSM.View().BackedUp()[0]; d.SavedAs != sound.ID || len(s.forget()) != len(before) {
			t.Errorf("the volume counts on backup %s, want %s; the repository has %v", d.SavedAs, sound.ID, s.forget())
		}
		if told := s.events("volume.backup_missing"); len(told) != 1 || !strings.Contains(told[0].Message(), "needs damaged data") || len(s.events("repository.damaged")) != 1 {
			t.Errorf("owners are told %v, and operators %v", told, s.events("repository.damaged"))
		}
		if listed, _ := s.Control.Backups(t.Context(), op, ""); !listed[len(listed)-1].Damaged || listed[0].Damaged {
			t.Errorf("the list is %+v", listed)
		}

		r.set(nil, nil)
		s.pass(65)
		if d := s.FSM.View().BackedUp()[0]; !d.Saved.After(hit.Time) || len(s.events("repository.repaired")) != 1 {
			t.Errorf("after the repair the latest backup is of %s", d.Saved)
		}
	})
}
