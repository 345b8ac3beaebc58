package control_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// saveFor lets hosts report all work as done for some time, except that edit describes the backups that they save.
func (s *erasureSite) saveFor(d time.Duration, edit func(*model.Object)) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Minute) {
		synctest.Wait()
		for _, h := range s.FSM.View().Hosts() {
			s.ReportObjects(h.ID, func(o *model.Object) {
				if o.Kind == model.KindBackup {
					o.State = model.ObjWorking
					edit(o)
				}
			})
		}
	}
}

func (s *erasureSite) wantFailures(when string, n int) {
	s.t.Helper()
	failures := s.events("volume.backup_failed")
	if len(failures) != n || n > 0 && !strings.Contains(failures[n-1].Message(), "no progress for") {
		s.t.Fatalf("%s the failures are %+v, want %d for lack of progress", when, failures, n)
	}
}

func crawl(o *model.Object) { o.Message = fmt.Sprintf("saving, %d MiB so far", time.Now().Unix()/3600) }

func TestABackupFailsOnlyOnceItStopsMoving(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.must(s.Control.BackUpVolume(t.Context(), op, s.course))
		s.saveFor(12*time.Hour, crawl)
		stuck := func(o *model.Object) { o.Message = "saving; waiting for the repository" }
		s.saveFor(110*time.Minute, stuck)
		s.wantFailures("before the deadline", 0)
		s.saveFor(20*time.Minute, stuck)
		s.wantFailures("after it", 1)
	})
}

func TestACopyOfWhichNoHostReportsFails(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.must(s.Control.BackUpVolume(t.Context(), op, s.course))
		time.Sleep(125 * time.Minute)
		s.wantFailures("after two hours", 1)
	})
}

func TestABackupMayQueueBehindOneThatMoves(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		queued := s.create("copy", "course") // on the same store
		s.must(s.Control.BackUpVolume(t.Context(), op, s.course))
		s.must(s.Control.BackUpVolume(t.Context(), op, queued))
		report := func(o *model.Object) {
			if x, _ := s.FSM.View().Transfer(o.ID); x.Volume == queued {
				o.Queued = true
			} else {
				crawl(o)
			}
		}
		s.saveFor(6*time.Hour, report)
		s.wantFailures("while the other one moves", 0)
		s.must(s.Control.CancelTransfer(t.Context(), op, s.course))
		s.saveFor(125*time.Minute, report)
		s.wantFailures("when the cancelled one never frees its slot", 2)
	})
}

func TestACopyWithinAStoreGetsTimeForItsSize(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		d, err := s.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "large", Project: "studio", Size: 20 * api.GiB})
		s.must(err)
		s.pass(2)
		s.must(s.Control.BackUpVolume(t.Context(), op, d.ID))
		s.ReportObjects(s.volume(d.ID).Host, func(o *model.Object) {
			if o.Kind == model.KindIncoming {
				o.State = model.ObjWorking
			}
		})
		if x := s.FSM.View().Transfers()[0]; x.Stage != model.StageCopying || x.Try.Way != model.WayClone {
			t.Fatalf("the backup is %+v", x)
		}
		time.Sleep(7 * time.Hour)
		s.wantFailures("at 1 MiB a second", 0)
		time.Sleep(time.Hour)
		s.wantFailures("after that", 1)
	})
}
