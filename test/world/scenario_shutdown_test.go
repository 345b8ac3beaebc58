package world

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
)

func startIn(d time.Duration) string { return time.Now().Add(d).UTC().Format(time.RFC3339) }

func (s *scenario) countEventsOf(kind string) int {
	return len(s.log.view.LastEvents(100, func(e *model.Event) bool { return e.Kind == kind }))
}

func (s *scenario) wantShutdownHeldBy(text string) {
	s.require(s.log.view.Shutdown() != nil, "the shutdown is over")
	waits := strings.Join(slices.Collect(s.log.view.ShutdownWaits(s.log.view.Shutdown())), "; ")
	s.require(strings.Contains(waits, text), "the shutdown waits for %q, want %q", waits, text)
}

func TestHostsThatReturnOneByOneCauseNoFailover(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		gateway := s.gateway()
		s.shutDownFor(startIn(50*time.Minute), "2h")
		s.awaitStage(api.ShutdownStopping)
		s.require(s.countEventsOf("reservation.maintenance") == 2, "want a warning and a reminder")
		s.awaitNode(model.NodeStopping)
		s.require(s.cluster().Nodes[1].State == model.NodeStopped, "the frontend stops before its worker")
		s.awaitStage(api.ShutdownOff)
		for _, h := range s.hosts {
			h.powerOff()
		}
		s.run(3 * time.Hour)
		for _, h := range s.hosts {
			if h != gateway {
				h.powerOn(false)
				s.run(6 * time.Minute)
			}
		}
		s.wantShutdownHeldBy(gateway.describe().Name + " is not back")
		gateway.powerOn(false)
		s.wantClusterRunning()
		s.wantNoEvent("node.moved", "node.lost", "host.many_lost", "host.dead")
	})
}

func TestClusterGoesOnWithoutAHostThatDoesNotReturn(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.shutDown()
		s.awaitStage(api.ShutdownOff)
		s.switchOff(s.gateway())
		s.awaitStage("")
		s.wantClusterRunning()
	})
}

func TestDeadHostHoldsUpTheShutdownUntilItIsCordoned(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.gateway().powerOff()
		s.shutDown()
		s.run(7 * time.Minute)
		s.wantShutdownHeldBy("frontend of studio/lab may still run on host " + s.gateway().describe().Name)
		s.completeShutdown()
		s.wantClusterRunning()
	})
}

func TestFrontendStopsInTimeAlthoughAWorkerDoesNot(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.hosts[0].machine.Fail("Domains.Shutdown", -1, errDriver)
		s.shutDown()
		s.run(api.ShutdownWithin/2 - time.Second)
		s.wantShutdownHeldBy("frontend of studio/lab waits for its workers")
		s.run(time.Minute)
		s.require(s.node().State == model.NodeStopped, "the frontend is %s", s.node().State)
		s.wantShutdownHeldBy("compute-0 of studio/lab does not stop")
	})
}

func TestSlotThatEndsInALongShutdownKeepsItsDisks(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		homes := s.homes()
		s.shutDownFor(api.StartAsap, "10d")
		s.awaitStage(api.ShutdownOff)
		s.cutPower(oneDay)
		s.passDays(15 * oneDay)
		s.wantState(api.StateParked)
		s.wantFilesKept(homes)
	})
}

func TestClusterFailsOverGrowsAndIsExtendedAcrossAPlannedShutdown(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.shutDownFor(startIn(11*time.Hour), "2h")
		s.require(s.resize(2), "it cannot grow")
		s.require(s.change("extend", api.Change{Extend: new("1d")}), "it cannot be extended")
		s.switchOff(s.gateway())
		s.wantClusterRunning()
	})
}

func TestMoveOfAVolumeOutlastsAShutdown(t *testing.T) {
	playScenario(t, func(s *scenario) {
		volume := s.createVolume(thesis)
		s.startCluster(labWith(thesis.Name))
		to := s.beginMove(volume)
		s.shutDown()
		s.switchOff(to)
		to.powerOn(false)
		s.completeShutdown()
		s.waitFor("the move", func() bool { return s.storeOf(volume) == to })
		s.wantClusterRunning()
	})
}

func TestRestoreDoesNotRepeatAShutdown(t *testing.T) {
	for name, after := range map[string]time.Duration{"planned": 0, "under way": 15 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.bookLab(api.StartAsap, "12h", nil)
				s.shutDownFor(startIn(10*time.Minute), "8h")
				s.run(after)
				saved := s.log.view
				s.endShutdown()
				s.run(time.Hour)
				stops := s.countEventsOf("site.shutdown.stopping")
				s.restoreAndFix(saved)
				s.require(s.node().State == model.NodeReady && s.countEventsOf("site.shutdown.stopping") == stops, "the site is shut down again")
			})
		})
	}
}

func TestBackupThatIsBeingSavedHoldsUpTheShutdown(t *testing.T) {
	playScenario(t, func(s *scenario) {
		volume := s.createVolume(thesis)
		s.startCluster(labWith(thesis.Name))
		s.do("back up", func(ctx context.Context, c *control.Control) error { return c.BackUpVolume(ctx, somebody(), volume) })
		s.waitFor("the saving", func() bool {
			return slices.ContainsFunc(s.log.view.Transfers(), func(x model.Transfer) bool { return x.Stage == model.StageSaving })
		})
		s.hold()
		s.shutDown()
		s.wantShutdownHeldBy("saves a backup of studio/thesis")
		s.goOn()
		s.awaitStage(api.ShutdownOff)
		s.require(s.countEventsOf("volume.saved") == 1, "the power may go before the backup is saved")
	})
}

func TestNoHostRebootsDuringAShutdown(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.scheduleReboots(api.RebootRequest{}, s.storeOf(s.homes()))
		s.awaitReboot(api.RebootDraining)
		s.shutDown()
		s.awaitStage(api.ShutdownOff)
		s.require(!s.rebootStore(), "a reboot is granted")
		s.awaitStage("")
		s.wantClusterRunning()
		s.wantBoots(0, s.hosts...)
	})
}
