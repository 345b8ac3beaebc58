package world

import (
	"context"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
)

func labWithRun(takes time.Duration, exitCode int) api.Spec {
	spec := labWith()
	spec.Rolls, spec.Run = []string{runnerRoll}, &api.Run{Command: simulatedCommand(takes, exitCode)}
	return spec
}

func (s *scenario) hasStartedRun() bool { return !s.cluster().Run.Status.Started.IsZero() }

// startRun books a run, and waits until the state knows of its start.
func (s *scenario) startRun(takes time.Duration, exitCode int) {
	s.runs.equipFrontends()
	s.bookCluster(labWithRun(takes, exitCode))
	s.waitFor("the start of the command", s.hasStartedRun)
}

// wantOutcome waits until the run is over, and fails unless the command has started once.
func (s *scenario) wantOutcome(state api.RunState, exitCode int) {
	s.waitFor("the end of the run", func() bool { return !s.cluster().HasOpenRun() })
	got, starts := s.cluster().Run.Status, s.runs.frontendOf(s.id).starts
	s.require(got.State == state && got.ExitCode == exitCode && starts == 1, "after %d starts the run is %+v, want %s with the status %d", starts, got, state, exitCode)
}

// blankHomes has the store of the homes come back from a power failure with an empty disk in their place.
func (s *scenario) blankHomes() {
	homes, _ := s.log.view.HomesOf(s.cluster())
	store, ctx := s.storeOf(homes.ID), context.Background()
	powerOn := s.inflict("power", store)
	s.disks.lost[homes.ID] = true
	s.must("removing the homes", store.machine.Volumes().Remove(ctx, homes.ID))
	s.must("making blank homes", errOf(store.machine.Volumes().Ensure(ctx, hostops.VolumeSpec{ID: homes.ID, SizeBytes: homes.SizeBytes})))
	powerOn()
}

// startAndReleaseOtherCluster gives hosts new assignments, which no longer have the records of an earlier cluster.
func (s *scenario) startAndReleaseOtherCluster() {
	spec := labWith()
	spec.Name = "other"
	s.startCluster(spec)
	s.releaseCluster()
}

func TestRunEndsWithTheStatusOfItsCommand(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startRun(10*time.Minute, 3)
		s.wantOutcome(api.RunFailed, 3)
	})
}

func TestRunIsInterruptedByAFailover(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startRun(2*time.Hour, 0)
		s.inflict("power", s.gateway())
		s.wantOutcome(api.RunInterrupted, 1)
	})
}

func TestCommandDoesNotStartAgainOnBlankHomes(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startRun(2*time.Hour, 0)
		s.blankHomes()
		s.require(s.restart(), "the restart is refused")
		s.wantOutcome(api.RunInterrupted, 1)
	})
}

func TestCommandRunsOnThroughARestoreThatMissedItsStart(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.runs.equipFrontends()
		s.bookCluster(labWithRun(2*time.Hour, 0))
		restore := s.saveState()
		s.waitFor("the start of the command", s.hasStartedRun)
		restore()
		s.fixSite()
		s.wantOutcome(api.RunSucceeded, 0)
	})
}

func TestOnlyARestoreThatForgetsARunExcusesItsSecondStart(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.runs.equipFrontends()
		spec := labWithRun(10*time.Minute, 0)
		spec.Slot.Start = time.Now().Add(time.Hour).Format(time.RFC3339)
		s.bookCluster(spec)
		restore := s.saveState()
		s.wantOutcome(api.RunSucceeded, 0)
		s.waitFor("the end of the cluster", func() bool { return !s.cluster().Live() })
		run := s.id
		s.startAndReleaseOtherCluster()
		s.id = run
		restore()
		s.fixSite()
		s.waitFor("an outcome", func() bool { return s.cluster().Run.Status.State.Finished() })
		starts := s.runs.frontendOf(s.id).starts
		s.require(s.excused[forgottenRun] == (starts > 1), "the command has started %d times, and the excuses are %v", starts, s.excused)
	})
}

func TestResultsOfARunThatARestoreHasMissedCanBeFetched(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.runs.equipFrontends()
		s.createVolume(api.VolumeRequest{Name: "results", Project: "studio", Size: api.GiB, For: "15d"})
		spec := labWithRun(10*time.Minute, 0)
		spec.Slot.Start, spec.Volumes = startIn(time.Hour), []api.VolumeMount{{Name: "results", Mount: api.HomeMount}}
		s.bookCluster(spec)
		restore := s.saveState()
		s.wantOutcome(api.RunSucceeded, 0)
		s.waitFor("the end of the cluster", func() bool { return !s.cluster().Live() })
		run := s.id
		s.startAndReleaseOtherCluster() // so that no host has a record of the run any more
		for _, name := range []string{"one", "two", "three"} {
			s.createVolume(api.VolumeRequest{Name: name, Project: "studio", Size: 50 * api.GiB})
		}
		s.run(time.Minute)
		s.id = run
		restore()
		s.fixSite()
		s.run(time.Hour)
		s.require(!s.cluster().Live() && s.cluster().ReadyAt.IsZero(), "the cluster has started again, and is %s", s.cluster().State)
		s.wantEvent("run.finished", "its outcome is lost. You can fetch its results (vcnctl run --attach "+s.id+")")
	})
}
