package world

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/control"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// sendMails gives the hosts a mail server.
func (s *scenario) sendMails() {
	s.mail.used = true
	for _, h := range s.hosts {
		s.inflict("crash", h)()
	}
	s.run(time.Minute)
}

func mailedLab(name string) api.Spec {
	spec := labWith()
	spec.Name, spec.Slot.For, spec.Notify = name, "365d", &api.Notify{Mail: "alice@example.org"}
	return spec
}

// mailsWith returns the mails that have a text.
func (s *scenario) mailsWith(text string) (mails []control.Telling) {
	s.run(time.Minute)
	return slices.DeleteFunc(slices.Clone(s.mail.read), func(m control.Telling) bool { return !strings.Contains(m.Text, text) })
}

func (s *scenario) wantMails(count int, text string) {
	mails := s.mailsWith(text)
	s.require(len(mails) == count, "%d mails say %q, want %d: %+v", len(mails), text, count, mails)
}

const restartMail = "are powered off for the reboot of their host"

func TestOwnersAreToldADayBeforeARestartWithinTheHours(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		s.startCluster(mailedLab("lab"))
		planned, workers := time.Now(), s.hosts[0]
		turn := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(7 * oneDay), Hours: "22-6", Zone: "Asia/Tokyo"}, workers).Hosts[0]
		hour := turn.Start.UTC().Hour()
		s.require(turn.Start.Sub(planned) >= oneDay && hour >= 13 && hour < 21, "its turn is %+v", turn)
		owner := wording.Reader{Medium: wording.Mail, Zone: plan.Zone(s.cluster().Zone)}
		s.wantMails(1, owner.Format(api.Textf("on %s or later", turn.Start)))
		down := s.log.view.Downtimes(s.cluster())
		s.require(len(down) == 1 && down[0].Start.Equal(turn.Start) && down[0].Covers("compute-0"), "the scheduler is told of %+v", down)
		s.run(time.Until(turn.Start) - time.Minute)
		s.wantNoEvent("node.stop", "host.drain")
		s.completeReboots()
		s.wantBoots(1, workers)
		s.wantClusterRunning()
		s.wantMails(1, restartMail)
		s.wantEvent("node.stop", "compute-0 of cluster lab is stopped for the reboot of its host")
		for _, untrue := range []string{"dead", "nothing in them ends", "called off", "shuts down"} {
			s.wantMails(0, untrue)
		}
	})
}

func TestShortDeadlineShortensTheNoticeAndSaysSo(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		plan := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(16 * time.Minute)}, s.hosts[0])
		s.require(slices.Equal(plan.Warnings, []string{"owners are told only 3m before their nodes restart"}), "the plan is %+v", plan)
		s.completeReboots()
	})
}

// startClusterWithJob starts a cluster whose scheduler says that a job may run on its worker until some time.
func (s *scenario) startClusterWithJob(until time.Time) {
	s.tamper.report = func(_ *host, r *model.HostReport) {
		r.Objects = slices.Clone(r.Objects)
		for i := range r.Objects {
			if o := &r.Objects[i]; o.Kind == model.KindNode && o.Node == api.FrontendName {
				o.Workers = fmt.Sprintln("until", until.Unix(), "compute-0")
			}
		}
	}
	s.startCluster(mailedLab("lab"))
	s.run(5 * time.Minute)
}

func TestRestartIsPlannedAfterTheJobsThatRun(t *testing.T) {
	playScenario(t, func(s *scenario) {
		jobEnd := time.Now().Add(3 * oneDay)
		s.startClusterWithJob(jobEnd)
		plan := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(7 * oneDay)}, s.hosts[0])
		wait := plan.Hosts[0].Start.Sub(jobEnd)
		s.require(wait >= 0 && wait <= 10*time.Minute && len(plan.Warnings) == 0, "the plan is %+v", plan)
	})
}

func TestOperatorIsWarnedOfAJobThatMayOutlastTheDeadline(t *testing.T) {
	playScenario(t, func(s *scenario) {
		jobEnd := time.Now().Add(100 * oneDay)
		s.startClusterWithJob(jobEnd)
		plan := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(7 * oneDay)}, s.hosts[0])
		warns := len(plan.Warnings) == 1 && strings.Contains(plan.Warnings[0], "the plan fails unless they end")
		s.require(warns && plan.Hosts[0].End.After(jobEnd), "the plan is %+v", plan)
		s.wantFinding(api.FindingReboot, "waits for a job of studio/lab")
	})
}

func TestNoHostRebootsBeforeTheOperatorsStart(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.scheduleReboots(api.RebootRequest{Start: startIn(3 * time.Hour)}, s.stores...)
		s.run(179 * time.Minute)
		s.wantNoEvent("host.drain")
		s.completeReboots()
		s.wantBoots(1, s.stores...)
	})
}

func TestOwnersHearThatARestartIsCalledOff(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		s.startCluster(mailedLab("lab"))
		s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(7 * oneDay)}, s.hosts[0])
		s.cancelReboots()
		s.wantMails(1, "the restart of compute-0 is called off")
		s.require(len(s.log.view.Downtimes(s.cluster())) == 0, "the scheduler keeps the time free")
	})
}

func TestClusterThatBeginsBeforeAnAnnouncedTurnGetsItsOwnNotice(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		s.startCluster(mailedLab("lab"))
		turn := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(7 * oneDay)}, s.hosts[0]).Hosts[0]
		s.run(time.Until(turn.Start) - 30*time.Minute)
		s.startCluster(mailedLab("late"))
		s.run(45 * time.Minute)
		s.wantNoEvent("node.stop")
		s.completeReboots()
		s.wantClusterRunning()
		s.wantMails(3, restartMail)
	})
}

func TestMaintenanceThatPushesARestartPastItsDeadlineEndsThePlan(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		s.startCluster(mailedLab("lab"))
		s.scheduleReboots(api.RebootRequest{Start: startIn(time.Hour), Deadline: deadlineIn(2 * time.Hour)}, s.hosts[0])
		s.do("plan a maintenance", func(ctx context.Context, c *control.Control) error {
			req := api.MaintenanceRequest{Slot: api.Slot{Start: startIn(time.Hour), For: "2h"}, Reason: "a new fan"}
			plan, err := c.Maintain(ctx, operator(), s.hosts[0].id, req, false)
			if err == nil && !plan.DisplacesReboot {
				return errors.New("the operator does not hear of the reboot")
			}
			return err
		})
		s.wantMails(1, "the restart of compute-0 is called off")
		s.wantMails(1, restartMail)
		s.wantFinding(api.FindingReboot, "no turn before the deadline")
	})
}

func TestRunningDrainPromisesNoMoveToANodeThatWaitsForItsDiskAndHasNoRoom(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.makeHostsAlike()
		spec := labWith()
		spec.Frontend.CPUs, spec.Workers[0].Count, spec.Workers[0].CPUs = 8, 4, 8
		s.startCluster(spec)
		s.hold()
		for _, h := range s.hosts {
			s.do("drain", func(ctx context.Context, c *control.Control) error {
				err := h.drain(ctx, c, "a fan is loud")
				known, _ := s.log.view.Host(h.id)
				for _, n := range c.DrainOf(known).Nodes {
					if n.Why == "its disks move first" {
						return fmt.Errorf("%s is to move", n.Node)
					}
				}
				return errors.Join(err, c.Uncordon(ctx, operator(), h.id, api.UncordonRequest{}))
			})
		}
	})
}

func (s *scenario) failMigrations() {
	for _, h := range s.hosts {
		h.machine.Fail("Domains.Receive", -1, errDriver)
	}
}

func TestFailedMigrationStopsAPlanWithoutDeadline(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.makeHostsAlike()
		s.startCluster(labWith())
		s.failMigrations()
		s.scheduleReboots(api.RebootRequest{}, s.gateway())
		failed := s.awaitReboot(api.RebootFailed)
		s.require(strings.Contains(failed.Reboot.Message, "frontend of studio/lab could not migrate"), "it fails with %q", failed.Reboot.Message)
		s.wantClusterRunning()
		s.wantNoEvent("node.stop")
	})
}

func TestFailedMigrationIsAnnouncedAsARestartByTheDeadline(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.makeHostsAlike()
		s.startCluster(labWith())
		s.failMigrations()
		h := s.gateway()
		s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(oneDay)}, h)
		s.run(55 * time.Minute)
		s.wantEvent("reservation.maintenance", restartMail)
		s.wantNoEvent("node.stop")
		s.completeReboots()
		s.wantBoots(1, h)
		s.wantClusterRunning()
	})
}

func TestDrainStopsNoFrontendThatHasNoRoomElsewhere(t *testing.T) {
	playScenario(t, func(s *scenario) {
		for _, name := range []string{"first", "second"} {
			spec := labWith()
			spec.Name, spec.Frontend.CPUs = name, 6
			s.startCluster(spec)
		}
		s.do("drain", func(ctx context.Context, c *control.Control) error { return s.gateway().drain(ctx, c, "a fan is loud") })
		s.run(10 * time.Minute)
		s.wantNoEvent("node.stop", "reservation.maintenance")
	})
}

func TestRebootPromisesNoMigrationToABootingNodeWithoutRoom(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.makeHostsAlike()
		spec := labWith()
		spec.Frontend.CPUs, spec.Workers[0].Count, spec.Workers[0].CPUs = 8, 4, 8
		s.bookCluster(spec)
		s.awaitNode(model.NodeBooting)
		turn := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(time.Hour)}, s.gateway()).Hosts[0]
		s.require(slices.Equal(turn.Restarts, []string{"studio/lab"}), "its turn is %+v", turn)
	})
}

func TestPlannedRebootIsNoNewsForAParkedCluster(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.park()
		s.await("a parked cluster", func() bool { return s.cluster().State == api.StateParked })
		for _, h := range s.stores {
			h.boot.takes = 10 * time.Minute
		}
		s.scheduleReboots(api.RebootRequest{}, s.stores...)
		s.completeReboots()
		s.wantNoEvent("reservation.degraded", "host.dead")
		s.wantEvent("host.off", "is off for its reboot")
	})
}

func TestSeriesGetsOneMailWhenItsHostGoes(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		course := mailedLab("course")
		course.Slot = api.Slot{Start: startIn(oneDay), For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=5"}
		s.do("book a series", func(ctx context.Context, c *control.Control) error {
			_, _, err := c.ReserveSeries(ctx, somebody(), course, false, false)
			return err
		})
		s.cordon(s.hosts[1]) // the other gateway takes its dates at once
		s.wantMails(0, "cordoned")
		s.wantMails(0, "no longer")
		s.wantMails(0, "h1")
		s.cordon(s.hosts[0]) // no other host takes workers
		s.run(10*time.Minute + pollsWithin)
		s.wantMails(1, "cordoned")
		s.wantMails(1, "cordoned: nothing new goes here.")
		text := s.mailsWith("cordoned")[0].Text
		s.require(strings.Contains(text, "\nThis concerns 5 bookings of the series"), "the owner reads %q", text)
		s.uncordon(s.hosts[0])
		s.wantMails(1, "no longer")
	})
}

// The site has three hosts of all classes that are four fifths full for a year, and forty later bookings.
func TestFullSiteIsPatchedAsItsOwnersWereTold(t *testing.T) {
	all := []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}
	playScenarioOn(t, fsm.FormatPrevious, [][]api.Class{all, all, all}, func(s *scenario) {
		s.platform = "alike"
		for _, h := range s.hosts {
			h.machine.SetCPU(h.cpu())
		}
		s.sendMails()
		s.cordon(s.stores...)
		addresses := map[string]string{} // by reservation
		for i, cores := range []int{3, 3, 2} {
			spec := mailedLab(fmt.Sprint("year-", i))
			spec.Frontend.CPUs, spec.Workers[0].Count, spec.Workers[0].CPUs = 1, 2, cores
			s.startCluster(spec)
			addresses[s.id] = s.address
		}
		for i := range 40 {
			spec := mailedLab(fmt.Sprint("later-", i))
			spec.Slot = api.Slot{Start: startIn(time.Duration(10+8*i) * oneDay), For: "2h"}
			s.bookCluster(spec)
		}
		s.run(5 * time.Minute)
		s.mail.read = nil
		plan := s.scheduleReboots(api.RebootRequest{Deadline: deadlineIn(4 * time.Hour)}, s.hosts[:3]...)
		s.run(time.Until(plan.Hosts[0].Start))
		s.within(4*time.Hour, func() bool {
			return !slices.ContainsFunc(s.log.view.RebootHosts(), func(h model.Host) bool { return h.Reboot.State.Pending() })
		})
		s.completeReboots()
		s.wantBoots(1, s.hosts[:3]...)
		for _, s.id = range slices.Sorted(maps.Keys(addresses)) {
			s.address = addresses[s.id]
			s.wantClusterRunning()
		}
		s.wantMails(0, "dead")
		for _, m := range s.mail.read {
			s.require(m.Kind != "reservation.missing_resources", "a later booking gets the mail %q", m.Text)
		}
	})
}
