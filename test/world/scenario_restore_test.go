package world

import (
	"context"
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

// These scenarios assert only what users see: files, addresses, and that a cluster runs.

// saveState takes a snapshot of the control state, and returns what restores it on the leader.
func (s *scenario) saveState() (restore func()) {
	saved := s.log.view
	return func() { s.leader.restoreState(saved) }
}

// fixSite gives the hosts a minute to answer, and runs doctor --fix.
func (s *scenario) fixSite() {
	s.run(time.Minute)
	s.do("doctor --fix", func(ctx context.Context, c *control.Control) error { return c.AllowRemovals(ctx, operator()) })
	s.run(time.Minute)
}

// askEarlyAndFixSite makes a request before the restored state has a report, or starts a cluster. If vcn
// refuses that, the request is repeated after doctor --fix.
func (s *scenario) askEarlyAndFixSite(what string, req request) {
	s.log.held = []fsm.Type{fsm.TypeHostReport, fsm.TypeReservationBind}
	s.run(time.Second) // for the election
	granted := s.ask(what, req)
	s.allow(fsm.TypeHostReport, fsm.TypeReservationBind)
	s.fixSite()
	if !granted {
		s.do(what, req)
	}
}

func (s *scenario) deletionOf(volume string) request {
	return func(ctx context.Context, c *control.Control) error {
		return s.people.deleteVolume(ctx, c, somebody(), volume)
	}
}

func (s *scenario) releaseOfCluster() request {
	return func(ctx context.Context, c *control.Control) error { return s.people.release(ctx, c, somebody(), s.id) }
}

// keepDeletedData sets the policy of a new site.
func (s *scenario) keepDeletedData() {
	m, _ := s.log.view.Meta()
	policy := m.Policy.OrDefault()
	policy.KeepDeleted = api.KeepDeletedDefault
	s.custody.keep = policy.KeepDeleted
	s.mustApply(fsm.PolicySet{Policy: policy}, time.Now())
}

// awaitNewDisk waits until the frontend runs from another disk, and writes files.
func (s *scenario) awaitNewDisk(old string) {
	s.waitFor("a new disk", func() bool { return s.node().Volume != old })
	s.wantClusterRunning()
	s.writeFiles()
}

func TestRestoreGivesNoLeaseToAReplacedFrontend(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		restore, old := s.saveState(), s.gateway()
		reconnect := s.inflict("cut", old)
		s.awaitFailover(old)
		s.wantClusterRunning()
		s.writeFiles()
		next := s.gateway()
		restore()
		next.unheardBy = s.hosts[0] // the old host is heard first
		reconnect()
		s.run(time.Minute)
		next.unheardBy = nil
		s.fixSite()
		s.wantClusterRunning()
	})
}

func TestClusterRunsAfterARestoreThatMissedAReinstall(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		restore, disk := s.saveState(), s.node().Volume
		s.require(s.reinstall(), "the reinstall is refused")
		s.awaitNewDisk(disk)
		restore()
		s.fixSite()
		s.wantClusterRunning()
	})
}

func TestClusterRunsAfterARestoreThatMissedTheEndOfAHandover(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		disk := s.node().Volume
		s.require(s.reinstall(), "the reinstall is refused")
		s.waitFor("a frontend that has packed", func() bool { return s.node().Stage(model.OpHandover) == model.AtStopping })
		restore := s.saveState()
		s.awaitNewDisk(disk)
		successor := s.node().Volume
		restore()
		s.fixSite()
		s.wantClusterRunning()
		s.wantFilesKept(successor) // it has the only copy of what was handed over
	})
}

func TestClusterRunsAfterARestoreThatMissedAParkAndAResume(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		restore := s.saveState()
		s.require(s.park(), "parking is refused")
		s.waitFor("a parked cluster", func() bool { return s.cluster().State == api.StateParked })
		s.resume()
		s.useCluster()
		restore()
		s.fixSite()
		s.wantClusterRunning()
	})
}

func TestVolumeThatWasMadeAfterTheSnapshotOutlastsItsDeletion(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.keepDeletedData()
		volume := s.createVolume(thesis)
		restore := s.saveState()
		s.startCluster(labWith(thesis.Name))
		s.releaseCluster()
		restore()
		s.askEarlyAndFixSite("delete", s.deletionOf(volume))
		s.wantFilesKept(volume)
	})
}

// copyWithoutLabel saves the state during a copy, and returns as soon as the state calls the copy ready.
func (s *scenario) copyWithoutLabel() (draft string, restore func()) {
	original := s.createVolume(thesis)
	s.startCluster(labWith(thesis.Name))
	for _, h := range s.stores {
		h.machine.Fail("Volumes.SetLabel", -1, errDriver)
	}
	draft = s.createVolume(api.VolumeRequest{Name: "draft", From: thesis.Name})
	s.written[draft] = s.written[original]
	restore = s.saveState()
	s.waitFor("a whole copy", func() bool { return diskOf(s.log.view, draft).Made })
	return draft, restore
}

func TestWholeCopyWithoutALabelOutlastsARestoreAndItsDeletion(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.keepDeletedData()
		draft, restore := s.copyWithoutLabel()
		s.run(time.Minute)
		restore()
		s.askEarlyAndFixSite("delete", s.deletionOf(draft))
		s.wantFilesKept(draft)
	})
}

func TestRestoreKeepsACopyThatNoHostKnowsToBeReady(t *testing.T) {
	playScenario(t, func(s *scenario) {
		draft, restore := s.copyWithoutLabel()
		restore()
		s.fixSite()
		s.wantClusterRunning()
		s.wantFilesKept(draft)
	})
}

func TestKeptHomesOutlastARestoreThatMissedTheStart(t *testing.T) {
	playScenario(t, func(s *scenario) {
		spec := labWith()
		spec.Slot.Start = time.Now().Add(2 * time.Hour).UTC().Format(time.RFC3339)
		spec.AtEnd = keepingHomes(spec)
		s.bookCluster(spec)
		s.run(time.Minute)
		restore := s.saveState()
		s.useCluster()
		homes := s.homes()
		restore()
		s.askEarlyAndFixSite("release", s.releaseOfCluster())
		s.wantFilesKept(homes)
		kept, _ := s.log.view.DataVolumeByName(spec.Project, spec.KeptHomes())
		s.require(kept.ID == homes, "the project has no volume %s with the homes", spec.KeptHomes())
	})
}

func TestMovedHomesOutlastARestoreAndTheEndOfTheirCluster(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.keepDeletedData()
		s.bookCluster(labWith())
		restore := s.saveState()
		s.useCluster()
		homes := s.homes()
		s.moveVolume(homes)
		s.writeFiles()
		restore()
		s.askEarlyAndFixSite("release", s.releaseOfCluster())
		s.wantFilesKept(homes)
	})
}

// Guests and disks go on while vcnd is down.
func TestRestoreLosesNothingWhileVcndIsDownOnAHost(t *testing.T) {
	for name, choose := range map[string]func(*scenario) *host{
		"gateway": (*scenario).gateway,
		"store":   func(s *scenario) *host { return s.storeOf(s.homes()) },
	} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.bookCluster(labWith())
				restore := s.saveState()
				s.useCluster()
				s.moveVolume(s.homes())
				s.writeFiles()
				restart := s.inflict("crash", choose(s))
				restore()
				s.run(20 * time.Minute)
				restart()
				s.fixSite()
				s.wantClusterRunning()
			})
		})
	}
}

// Hosts hear of the switch, and carry it out, within two seconds.
func TestRestoreLosesNothingOfADiskThatHasJustMoved(t *testing.T) {
	for _, after := range []time.Duration{0, 500 * time.Millisecond, 2 * time.Second, time.Minute} {
		t.Run(fmt.Sprint(after, " after the switch"), func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.startCluster(labWith())
				restore := s.saveState()
				to := s.beginMove(s.homes())
				s.waitFor("the switch", func() bool { return s.storeOf(s.homes()) == to })
				s.run(after)
				s.writeFiles()
				restore()
				s.fixSite()
				s.wantClusterRunning()
			})
		})
	}
}

// The world fails if the other operator gets an internal error.
func TestOneOfTwoOperatorsAdoptsAVolumeThatTwoStoresHave(t *testing.T) {
	playScenario(t, func(s *scenario) {
		const volume = "dv-found"
		restore := s.saveState()
		for _, h := range s.stores {
			h.crash()
			s.must("making a disk", errOf(h.machine.Volumes().Ensure(context.Background(), hostops.VolumeSpec{ID: volume, SizeBytes: 1 << 30})))
			s.must("labelling it", h.machine.Volumes().SetLabel(context.Background(), volume, "studio+thesis+0"))
			h.start()
		}
		restore()
		s.fixSite()
		adopted := 0
		for _, h := range s.stores {
			s.sched.begin(s.people.life.ctx, s.people.life, "adopt", func(ctx context.Context) {
				err := s.leader.proc.control.AdoptVolume(ctx, operator(), h.id, volume, api.VolumeAdopt{Name: "from-" + h.id, Project: "studio"})
				s.people.hears("adopt", nil, err)
				if err == nil {
					adopted++
				}
			})
		}
		s.run(time.Minute)
		s.require(adopted == 1, "%d adoptions are granted, want 1", adopted)
	})
}

func TestCopyThatWasCalledReadyKeepsItsNameAfterARestore(t *testing.T) {
	playScenario(t, func(s *scenario) {
		draft, restore := s.copyWithoutLabel()
		restore()
		s.fixSite()
		named, _ := s.log.view.DataVolumeByName("studio", "draft")
		s.require(named.ID == draft, "the project has lost the volume draft")
	})
}

func TestRestoreRespectsTheLongLeaseOfAStoppedHost(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		restore, old := s.saveState(), s.gateway()
		s.inflict("stop", old)
		s.run(10 * time.Second)
		restore()
		s.fixSite()
		s.run(10 * time.Minute)
		s.awaitFailover(old)
		s.wantClusterRunning()
	})
}

func TestDiskThatMayHaveMovedWaitsForItsAbsentStore(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		restore, from := s.saveState(), s.storeOf(s.homes())
		to := s.beginMove(s.homes())
		s.waitFor("the switch", func() bool { return s.storeOf(s.homes()) == to })
		restartSource := s.inflict("crash", from)
		s.run(10 * time.Second)
		s.writeFiles()
		restartTarget := s.inflict("power", to)
		restartGateway := s.inflict("power", s.gateway())
		restore()
		restartSource()
		s.fixSite()
		s.require(!s.log.view.InRecovery(), "the recovery goes on")
		restartGateway()
		s.run(5 * time.Minute)
		restartTarget()
		s.wantClusterRunning()
	})
}

func TestOwnerIsToldOfABookingThatARestoreHasLost(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		restore := s.saveState()
		s.startCluster(mailedLab("running"))
		for _, name := range []string{"lost", "cancelled"} {
			spec := mailedLab(name)
			spec.Slot = api.Slot{Start: startIn(2 * oneDay), For: "8h"}
			s.bookCluster(spec)
		}
		s.do("cancel", s.releaseOfCluster())
		s.do("change", func(ctx context.Context, c *control.Control) error {
			lost, _ := s.log.view.ReservationByName("studio", "lost")
			return errOf(c.Change(ctx, somebody(), lost.ID, api.Change{Notify: &api.Notify{Mail: "bob@example.org"}}, ""))
		})
		restore()
		s.fixSite()
		s.run(10 * time.Minute)
		s.wantMails(1, "the control state was restored from before that booking")
		mails := s.mailsWith("Booking lost is lost")
		s.require(len(mails) == 1 && mails[0].Mail == "bob@example.org", "the mails are %+v", mails)
	})
}
