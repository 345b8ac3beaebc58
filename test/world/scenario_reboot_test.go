package world

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
)

// scheduleReboots plans the reboots of some hosts, or of all, and returns what the operator is told.
func (s *scenario) scheduleReboots(req api.RebootRequest, hosts ...*host) (plan api.RebootPlan) {
	req.All = len(hosts) == 0
	for _, h := range hosts {
		req.Hosts = append(req.Hosts, h.id)
	}
	s.do("plan reboots", func(ctx context.Context, c *control.Control) (err error) {
		plan, err = c.PlanReboots(ctx, operator(), req, false)
		return err
	})
	return plan
}

// makeHostsAlike gives all hosts all classes, and lets nodes migrate.
func (s *scenario) makeHostsAlike() {
	s.platform = "alike"
	for _, h := range s.hosts {
		h.classes = []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}
		h.machine.SetCPU(h.cpu())
		s.inflict("crash", h)()
	}
	s.run(time.Minute)
}

func (s *scenario) wantBoots(want int, hosts ...*host) {
	for _, h := range hosts {
		s.require(h.boot.count == want, "%s has rebooted %d times, want %d", h.id, h.boot.count, want)
	}
}

func (s *scenario) wantNoEvent(kinds ...string) {
	events := s.log.view.LastEvents(1, func(e *model.Event) bool { return slices.Contains(kinds, e.Kind) })
	s.require(len(events) == 0, "there is the event %+v", events)
}

func TestAllHostsRebootOnceAndNoNodeRestarts(t *testing.T) {
	for _, disks := range []api.RebootDisks{api.RebootDisksMove, api.RebootDisksPause} {
		t.Run(string(disks), func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.makeHostsAlike()
				s.startCluster(labWith())
				s.scheduleReboots(api.RebootRequest{Disks: disks})
				s.completeReboots()
				s.wantClusterRunning()
				s.wantBoots(1, s.hosts...)
				s.wantNoEvent("node.stop", "node.lost")
				s.must("the reboots", s.alarmed())
			})
		})
	}
}

func TestRebootsGoOnAfterANewLeaderAtEachStep(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.scheduleReboots(api.RebootRequest{}, s.stores...)
		for _, state := range []api.RebootState{api.RebootDraining, api.RebootRebooting, api.RebootChecking, api.RebootDone} {
			s.awaitReboot(state)
			s.loseLeader()
		}
		s.completeReboots()
		s.wantBoots(1, s.stores...)
	})
}

func TestHostWhoseNodesCannotMigrateRebootsBetweenTwoSlots(t *testing.T) {
	playScenario(t, func(s *scenario) {
		next := labWith()
		next.Name, next.Slot.Start = "next", time.Now().Add(3*time.Hour).UTC().Format(time.RFC3339)
		s.bookCluster(next)
		first := labWith()
		first.Slot.For = "1h"
		s.startCluster(first)
		turn := s.scheduleReboots(api.RebootRequest{}, s.hosts[0]).Hosts[0]
		s.require(turn.Start.After(s.cluster().End) && time.Until(turn.End) < 2*time.Hour, "its turn is %+v", turn)
		s.require(!s.change("extend", api.Change{Extend: new("1h")}), "the cluster has taken the gap")
		s.run(time.Until(s.cluster().End))
		s.wantBoots(0, s.hosts[0])
		s.run(time.Until(turn.End))
		s.wantBoots(1, s.hosts[0])
		s.wantNoEvent("reservation.maintenance", "reservation.missing_resources")
	})
}

func TestDeadlineStopsAWorkerOnlyAfterItsJob(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.gateway().machine.SetJobs(s.id, api.FrontendName, "compute-0", "job 7")
		turn := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(2 * time.Hour)}, s.hosts[0]).Hosts[0]
		s.require(slices.Equal(turn.Restarts, []string{"studio/lab"}), "its turn is %+v", turn)
		s.run(time.Hour)
		s.wantNoEvent("node.stop")
		s.gateway().machine.SetJobs(s.id, api.FrontendName, "compute-0", "")
		s.completeReboots()
		s.wantBoots(1, s.hosts[0])
		s.wantClusterRunning()
	})
}

func TestHostWithAWholeClusterRebootsByItsDeadline(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.makeHostsAlike()
		s.cordon(s.hosts[1:]...)
		s.startCluster(labWith())
		s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(time.Hour)}, s.hosts[0])
		s.awaitNode(model.NodeStopping)
		s.require(s.cluster().Nodes[1].State == model.NodeStopped, "the frontend stops before its worker")
		s.completeReboots()
		s.wantBoots(1, s.hosts[0])
		s.wantClusterRunning()
	})
}

func TestDisksLeaveARebootingStoreOnlyIfThatIsChosen(t *testing.T) {
	for disks, stay := range map[api.RebootDisks]bool{api.RebootDisksMove: false, api.RebootDisksPause: true} {
		playScenario(t, func(s *scenario) {
			s.startCluster(labWith())
			store := s.storeOf(s.homes())
			turn := s.scheduleReboots(api.RebootRequest{Disks: disks}, store).Hosts[0]
			s.require(slices.Contains(turn.Pauses, "studio/lab") == stay, "%s: its turn is %+v", disks, turn)
			s.completeReboots()
			s.wantBoots(1, store)
			s.require((s.storeOf(s.homes()) == store) == stay, "%s: the homes are on %s", disks, s.storeOf(s.homes()).id)
			s.wantClusterRunning()
		})
	}
}

func TestRebootIsNotDoneBeforeTheHostHasReportedOnItsDisks(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.scheduleReboots(api.RebootRequest{}, s.stores...)
		s.awaitReboot(api.RebootChecking)
		s.hold()
		s.run(2 * time.Hour)
		s.wantFinding(api.FindingReboot, "it has not reported on its nodes and disks")
		s.wantBoots(1, s.stores[0])
		s.wantBoots(0, s.stores[1])
		s.goOn()
	})
}

func TestFirstFailureStopsTheReboots(t *testing.T) {
	for want, cause := range map[string]func(*scenario, *host){
		"it is not back after 20m": func(_ *scenario, h *host) { h.boot.takes = time.Hour },
		"an inhibitor forbids it":  func(_ *scenario, h *host) { h.boot.fails = errors.New("an inhibitor forbids it") },
		"it is back, but not healthy": func(s *scenario, h *host) {
			s.awaitReboot(api.RebootChecking)
			s.inflict("crash", h)
		},
		"it was not ready to reboot in time": func(s *scenario, _ *host) { s.hold() },
	} {
		t.Run(want, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.cordon(s.stores[1])
				s.startCluster(labWith())
				s.uncordon(s.stores[1])
				s.scheduleReboots(api.RebootRequest{}, s.stores...)
				cause(s, s.stores[0])
				failed := s.awaitReboot(api.RebootFailed)
				s.goOn()
				s.run(2 * time.Hour)
				s.wantBoots(0, s.stores[1])
				found, _ := s.findings()
				s.require(slices.ContainsFunc(found, func(f api.Finding) bool { return strings.Contains(f.Problem, want) }), "the doctor finds %+v", found)
				hadOrder := failed.Reboot.BootID != ""
				s.require(failed.IsCordoned() == hadOrder, "the host is cordoned for %q", failed.WhyCordoned())
			})
		})
	}
}

func TestHostThatCannotRunAGuestAfterItsBootStopsTheReboots(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.makeHostsAlike()
		for _, h := range s.hosts { // each has the same bad update
			h.machine.Fail("TestGuests.*", -1, errors.New("QEMU lacks a library"))
		}
		s.scheduleReboots(api.RebootRequest{})
		failed := s.awaitReboot(api.RebootFailed)
		s.require(strings.Contains(failed.Reboot.Message, "QEMU lacks a library"), "its reboot has failed with %q", failed.Reboot.Message)
		s.run(2 * time.Hour)
		boots := 0
		for _, h := range s.hosts {
			boots += h.boot.count
		}
		s.require(boots == 1, "%d hosts have rebooted", boots)
	})
}

func TestHostWithAnOlderVcndIsDoneWithoutATestGuest(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.hosts[0].boot.oldVcnd = true
		s.scheduleReboots(api.RebootRequest{}, s.hosts[0])
		s.completeReboots()
		s.wantBoots(1, s.hosts[0])
		s.wantNoEvent("host.reboot.failed")
	})
}

func TestNoVoterRebootsWhileTheMajorityNeedsIt(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.scheduleReboots(api.RebootRequest{}, s.stores[0], s.hosts[1])
		s.awaitReboot(api.RebootRebooting)
		s.cordon(s.hosts[2])
		s.switchOff(s.hosts[2])
		s.run(20 * time.Minute)
		s.wantBoots(0, s.hosts[1])
		s.hosts[2].powerOn(false)
		s.completeReboots()
		s.wantBoots(1, s.stores[0], s.hosts[1])
	})
}

func TestRestoredStateRepeatsNoReboot(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.scheduleReboots(api.RebootRequest{}, s.stores...)
		s.awaitReboot(api.RebootRebooting)
		restore := s.saveState()
		s.completeReboots()
		restore()
		s.fixSite()
		s.completeReboots()
		s.wantBoots(1, s.stores...)
	})
}

func TestRebootTodayRefusesNoBookingForJuly(t *testing.T) {
	playScenario(t, func(s *scenario) {
		gateway := s.hosts[1]
		s.cordon(s.hosts[2]) // the other gateway
		gateway.boot.takes = 15 * time.Minute
		s.scheduleReboots(api.RebootRequest{}, gateway)
		s.awaitReboot(api.RebootRebooting)
		s.run(5 * time.Minute)
		s.require(!s.ask("reserve now", func(ctx context.Context, c *control.Control) error {
			return errOf(c.Reserve(ctx, somebody(), labWith()))
		}), "a cluster begins on a host that is off")
		july := labWith()
		july.Slot.Start = startIn(180 * 24 * time.Hour)
		s.bookCluster(july)
		s.completeReboots()
		s.require(s.gateway() == gateway, "the frontend is booked on %s", s.gateway().id)
		s.wantNoEvent("reservation.missing_resources")
	})
}
