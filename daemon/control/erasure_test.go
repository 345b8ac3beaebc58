package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var manager = caller.Caller{Name: "ada", Action: caller.EraseVolume, Grants: []caller.Grant{{Role: caller.Manager, Project: "studio"}}}

// erasureSite has the volume course, and a repository whose calls can fail.
type erasureSite struct {
	*dataSite
	course                           string // id
	listFails, forgetFails, pruneErr error
	pruneTakes                       time.Duration
	prunes                           int
}

func withErasure(t *testing.T, f func(*testing.T, *erasureSite)) {
	s := &erasureSite{dataSite: &dataSite{}}
	leadInTurns(t, controltest.Options{
		Backups: func(context.Context, string) ([]api.Backup, error) { return s.forget(), s.listFails },
		ForgetBackups: func(_ context.Context, ids []string) error {
			if s.forgetFails == nil {
				s.forget(ids...)
			}
			return s.forgetFails
		},
		PruneBackupsFully: func(context.Context) error {
			time.Sleep(s.pruneTakes)
			s.prunes++
			return s.pruneErr
		},
	}, func(t *testing.T, r *controltest.Rig, nextLeader func()) {
		s.Rig, s.t, s.nextLeader = r, t, nextLeader
		r.KeepDeleted("3d")
		s.course = s.create("course", "")
		f(t, s)
	})
}

// create makes a blank volume, or a snapshot of another.
func (s *erasureSite) create(name, from string) (id string) {
	s.t.Helper()
	req := api.VolumeRequest{Name: name, Project: "studio", From: from, Size: api.GiB}
	d, err := s.Control.CreateVolume(s.t.Context(), op, req)
	s.must(err)
	s.pass(4)
	return d.ID
}

func (s *erasureSite) backUp(id string) {
	s.t.Helper()
	s.must(s.Control.BackUpVolume(s.t.Context(), op, id))
	s.pass(4)
}

// restoreInPlace gives course a new id.
func (s *erasureSite) restoreInPlace() {
	s.t.Helper()
	s.must(s.Control.RestoreVolume(s.t.Context(), manager, s.course, api.VolumeRestore{Backup: s.backupsOf(s.course)[0].ID}))
	s.pass(4)
	s.course = s.named("course").ID
}

// erase checks for each part that is left that its line has the next of the wanted texts. Hosts report meanwhile.
func (s *erasureSite) erase(id string, left ...string) (e api.Erasure) {
	s.t.Helper()
	done := make(chan error, 1)
	go func() {
		var err error
		e, err = s.Control.EraseVolume(s.t.Context(), manager, id, "studio")
		done <- err
	}()
	for synctest.Wait(); len(done) == 0; synctest.Wait() {
		for _, h := range s.FSM.View().Hosts() {
			if h.Status == model.HostAlive {
				s.ReportObjects(h.ID, s.save)
			}
		}
		time.Sleep(time.Second)
	}
	s.must(errors.Join(<-done, fsm.CheckInvariants(s.FSM.View())))
	says := func(p api.ErasurePart, want string) bool { return strings.Contains(p.Text()+": "+p.Left, want) }
	if !slices.EqualFunc(e.Left(), left, says) || e.Complete != (len(left) == 0) {
		s.t.Fatalf("complete is %t, and left are %+v, want %q", e.Complete, e.Left(), left)
	}
	return e
}

// wantOnly checks the ids of all volumes in the state, and of the volumes of all backups.
func (s *erasureSite) wantOnly(volumes, backedUp []string) {
	s.t.Helper()
	var got, saved []string
	for _, d := range s.FSM.View().DataRecords() {
		got = append(got, d.ID)
	}
	for _, b := range s.forget() {
		saved = append(saved, b.VolumeID)
	}
	if !slices.Equal(got, slices.Sorted(slices.Values(volumes))) || !slices.Equal(saved, backedUp) {
		s.t.Fatalf("there are the volumes %q and backups of %q, want %q and %q", got, saved, volumes, backedUp)
	}
}

func TestAnErasureTakesAllCopiesAlsoThoseOfFormerIDs(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		other := s.create("other", "")
		s.backUp(other)
		s.backUp(s.course)
		s.backUp(s.create("monday", "course"))
		s.create("of-monday", "monday")
		s.restoreInPlace()
		s.backUp(s.course)

		before := s.FSM.View().DataRecords()
		planned, err := s.Control.PlanErasure(t.Context(), manager, "course", "")
		if s.must(err); planned.ID != s.course || len(s.FSM.View().DataRecords()) != len(before) || len(s.forget()) != 4 {
			t.Fatalf("the dry run says %+v, and leaves %+v", planned, s.forget())
		}
		done := s.erase(s.course)
		var kinds []string
		for _, p := range done.Parts {
			kinds = append(kinds, p.Kind)
		}
		if slices.Sort(kinds); fmt.Sprint(kinds) != "[backup backup backup prune snapshot snapshot volume volume]" || len(planned.Parts) != len(kinds) || s.prunes != 1 {
			t.Errorf("after %d prunes these are gone: %v; the dry run said %+v", s.prunes, kinds, planned.Parts)
		}
		s.wantOnly([]string{other}, []string{other})
	})
}

func TestAnErasureSparesNamesakesAndOtherProjectsAndSites(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.backUp(s.course)
		s.must(s.Control.DeleteVolume(t.Context(), op, s.course))
		younger := s.create("course", "")
		s.backUp(younger)
		s.backups = append(s.backups, api.Backup{ID: "f0", Site: "cluster-1", Project: "forge", Volume: "course", VolumeID: s.course, Time: time.Now()},
			api.Backup{ID: "f1", Site: "elsewhere", Project: "studio", Volume: "course", VolumeID: s.course, Time: time.Now()})
		_, err := s.Control.PlanErasure(t.Context(), manager, "course", "studio")
		if p, ok := errors.AsType[*api.Problem](err); !ok || p.Code != api.CodeConflict || len(p.Reasons) != 2 {
			t.Fatalf("a name of two volumes: %v", err)
		}
		s.erase(s.course)
		s.wantOnly([]string{younger}, []string{younger, s.course, s.course})
		if _, err := s.Control.EraseVolume(t.Context(), manager, "course", "studio"); err == nil {
			t.Error("a repeated request can hit a namesake")
		}
	})
}

func TestBackupsWithoutAnIDAreErasedOnlyWithTheVolumeOfTheirTime(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.must(s.Control.PurgeVolume(t.Context(), op, s.course))
		s.pass(1)
		early := api.Backup{ID: "e0", Site: "cluster-1", Project: "studio", Volume: "course", Time: time.Now()}
		s.pass(1)
		younger, own := s.create("course", ""), early
		own.ID, own.Time = "e1", time.Now()
		s.backups = []api.Backup{early, own}
		if s.erase(younger); len(s.backups) != 1 || s.backups[0].ID != early.ID {
			t.Fatalf("left are %+v", s.backups)
		}
		s.erase(early.ID)
		s.wantOnly(nil, nil)
	})
}

func TestAnErasureLeavesAMountedSnapshotForTheNext(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		snapshot := s.create("monday", "course")
		lab, homes := s.lab(func(spec *api.Spec) {
			spec.Volumes = []api.VolumeMount{{Name: "monday", Mount: "/mnt/old", ReadOnly: true}}
		})
		for _, ref := range []string{snapshot, homes} {
			if _, err := s.Control.EraseVolume(t.Context(), manager, ref, "studio"); err == nil {
				t.Fatalf("%s is erased under its cluster", ref)
			}
		}
		s.erase(s.course, "monday ("+snapshot+"): cluster lab names it")
		s.release(lab)
		planned, err := s.Control.PlanErasure(t.Context(), manager, "course", "studio")
		s.must(err)
		s.erase(planned.ID)
		s.erase(homes)
		s.wantOnly(nil, nil)
	})
}

func TestAnErasureSaysThatAStoreIsAway(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		store := s.named("course").Host
		s.Gossip.Set(store, "dead")
		s.pass(1)
		s.erase(s.course, "is away")
		s.Gossip.Set(store, "alive")
		s.pass(2)
		s.wantOnly(nil, nil)
	})
}

func TestAnErasureIsFinishedOnceTheRepositoryWorks(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.backUp(s.course)
		s.listFails = errors.New("no answer")
		s.erase(s.course, "any backups: the repository cannot be read")
		s.wantOnly(nil, []string{s.course})

		s.listFails, s.forgetFails = nil, errors.New("access denied")
		if s.erase(s.course, "append-only", "pruned once"); s.prunes != 0 {
			t.Error("an append-only repository is pruned")
		}
		s.forgetFails, s.pruneErr = nil, errors.New("no space left on device")
		s.erase(s.course, "was not pruned")
		s.pruneErr, s.pruneTakes = nil, 100*time.Second
		s.erase(s.course, "still being pruned")
		s.erase(s.course)
		s.wantOnly(nil, nil)
	})
}

func TestTheRecordThatKnowsAFormerIDOutlastsItsBackups(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		first := s.course
		s.backUp(first)
		s.restoreInPlace()
		s.listFails = errors.New("no answer")
		s.erase(s.course, "it goes last", "any backups")
		s.listFails, s.forgetFails = nil, errors.New("access denied")
		s.erase(s.course, "it goes last", "append-only", "pruned once")
		s.wantOnly([]string{s.course}, []string{first})
		s.forgetFails = nil
		s.erase(s.course)
		s.wantOnly(nil, nil)
	})
}

func TestABackupThatIsUnderWayDoesNotOutliveAnErasure(t *testing.T) {
	for reports := range 5 {
		withErasure(t, func(t *testing.T, s *erasureSite) {
			s.must(s.Control.BackUpVolume(t.Context(), op, s.course))
			for range reports {
				s.ReportObjects(s.named("course").Host, func(o *model.Object) {
					if o.Kind == model.KindBackup {
						o.State = model.ObjWorking
					}
				})
			}
			if x := s.FSM.View().Transfers()[0]; x.Stage == model.StageSaving { // restic is done, and its host has not said so yet
				s.save(&model.Object{Kind: model.KindBackup, ID: x.ID})
			} else if reports == 4 {
				t.Fatalf("the backup is only %s", x.Stage)
			}
			s.erase(s.course)
			s.pass(10)
			if s.wantOnly(nil, nil); s.prunes != 1 {
				t.Errorf("there were %d prunes of what the backup has sent", s.prunes)
			}
		})
	}
}

func TestAnErasurePrunesWhatACancelledBackupHasSent(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.must(s.Control.BackUpVolume(t.Context(), op, s.course))
		s.must(s.Control.CancelTransfer(t.Context(), op, s.course))
		s.pass(10)
		s.erase(s.course)
		if s.prunes != 1 {
			t.Errorf("there were %d prunes, want 1", s.prunes)
		}
	})
}

func TestASnapshotThatBecomesAVolumeOfItsOwnLeavesTheErasure(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.create("other", "")
		s.must(s.Control.RestoreVolume(t.Context(), manager, s.named("other").ID, api.VolumeRestore{From: "course"}))
		e := plan.NewErasure(s.FSM.View(), plan.Subject{ID: s.course, Name: "course", Project: "studio"})
		during := len(e.Records)
		s.pass(4)
		if e.Update(s.FSM.View()); during != 2 || len(e.Records) != 1 || e.Has(s.named("other").ID) {
			t.Errorf("it had %d records, and has %+v", during, e.Records)
		}
	})
}

func TestTheNextLeaderFinishesThePruneOfAnErasure(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.backUp(s.course)
		s.pruneErr = errors.New("the repository is locked")
		s.erase(s.course, "not pruned")
		s.nextLeader()
		s.erase(s.course, "not pruned")
		if s.pass(20); s.Control.PruneFailure() == nil {
			t.Error("the doctor does not learn of the failure")
		}
		s.pruneErr = nil
		s.pass(65)
		if _, err := s.Control.PlanErasure(t.Context(), manager, "course", "studio"); err == nil || s.prunes != 4 || s.Control.PruneFailure() != nil {
			t.Errorf("after %d prunes a dry run says %v, and the doctor %v", s.prunes, err, s.Control.PruneFailure())
		}
	})
}
