package world

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// playLoss plays a site whose owners get mails.
func playLoss(t *testing.T, steps func(*scenario)) {
	t.Helper()
	playScenario(t, func(s *scenario) {
		s.sendMails()
		steps(s)
		for _, m := range s.mail.read {
			s.require(m.Kind != "reservation.failed", "an owner reads: %s", m.Text)
		}
	})
}

// backUp makes a backup, and returns how many records it has at least.
func (s *scenario) backUp(volume string) int64 {
	old, _ := s.log.view.DataVolume(volume)
	records := s.disks.records[volume]
	s.do("back up", func(ctx context.Context, c *control.Control) error { return c.BackUpVolume(ctx, operator(), volume) })
	s.waitFor("a backup", func() bool { return s.volume(volume).SavedAs != old.SavedAs })
	s.run(10 * time.Minute)
	return records
}

func (s *scenario) volume(id string) *model.DataVolume {
	d, _ := s.log.view.DataVolume(id)
	return &d
}

// burn loses hosts for good, and waits until they count as dead.
func (s *scenario) burn(hosts ...*host) {
	s.stir()
	for _, h := range hosts {
		h.powerOff()
		h.gone = true
		for _, id := range h.machine.Inventory().Volumes {
			s.disks.lost[id] = true
			delete(s.written, id)
		}
		s.setGossip(h, model.HostDead)
	}
	s.waitFor("dead hosts", func() bool {
		return !slices.ContainsFunc(hosts, func(h *host) bool { known, _ := s.log.view.Host(h.id); return known.Status == model.HostAlive })
	})
	s.run(time.Minute)
}

func (s *scenario) forget(h *host, restore bool) (loss api.HostLoss) {
	s.forgetsKindly = true
	s.do("forget", func(ctx context.Context, c *control.Control) (err error) {
		loss, err = c.Forget(ctx, operator(), h.id, api.ForgetRequest{Restore: restore})
		return err
	})
	return loss
}

func (s *scenario) choose(volume string, req api.VolumeRestore) {
	s.do("choose", func(ctx context.Context, c *control.Control) error {
		return c.RestoreVolume(ctx, somebody(), volume, req)
	})
}

// loseHomes starts a cluster, backs its homes up so often, and loses their store. It returns the records of each backup.
func (s *scenario) loseHomes(spec api.Spec, backups int) (store *host, saved []int64) {
	s.startCluster(spec)
	for range backups {
		saved = append(saved, s.backUp(s.homes()))
		s.writeFiles()
	}
	store = s.storeOf(s.homes())
	s.burn(store)
	return store, saved
}

// wantBackWith fails unless the cluster runs at its address, and a volume has a backup's records and none of later files.
func (s *scenario) wantBackWith(volume string, records int64) {
	s.wantClusterRunning()
	found := s.storeOf(volume).machine.Records(volume)
	s.require(found >= records && found < records+5000, "%s has %d records, want those of the backup with %d", volume, found, records)
}

func (s *scenario) wantCondition(text string) {
	s.run(2 * time.Minute)
	all := s.cluster().Conditions
	s.require(len(all) > 0 && strings.Contains(all[0].Message, text), "the conditions are %+v, want %q", all, text)
}

// charged returns the core seconds and the storage that the cluster has cost so far.
func (s *scenario) charged() (sum fsm.Sum) {
	for a, span := range s.log.view.Ledger(s.cluster().Project, time.Time{}, fsm.Forever, time.Now()) {
		if a.ID == s.id {
			sum = sum.Plus(span.Charged(), 1)
		}
	}
	return sum
}

func (s *scenario) wantFreeFor(d time.Duration) {
	s.run(time.Minute)
	before := s.charged()
	s.run(d)
	s.require(s.charged() == before, "the wait has cost %v, after %v", s.charged(), before)
}

func TestOneCommandBringsAClusterBackFromItsBackup(t *testing.T) {
	kept := mailedLab("lab")
	kept.AtEnd = &api.AtEnd{KeepHomes: "kept"}
	for name, spec := range map[string]api.Spec{"own homes": mailedLab("lab"), "kept homes": kept} {
		t.Run(name, func(t *testing.T) {
			playLoss(t, func(s *scenario) {
				store, saved := s.loseHomes(spec, 2)
				homes := s.homes()
				loss := s.forget(store, true)
				s.require(len(loss.Data) == 1 && loss.Data[0].Restores && !loss.Reservations[0].Fails, "the operator reads %+v", loss)
				s.wantBackWith(homes, saved[1])
				s.wantMails(1, "vcn restores its backup of")
				s.wantMails(1, "is restored from its backup of")
				for _, m := range s.mailsWith("with all that was on it") {
					s.require(m.Kind == "node.disk_lost" && !strings.Contains(m.Text, "homes"), "the owner reads: %s", m.Text)
				}
				s.backUp(homes)
				s.releaseCluster()
			})
		})
	}
}

func TestFrontendGetsANewDiskBesideSafeHomes(t *testing.T) {
	playLoss(t, func(s *scenario) {
		homes := s.createVolume(thesis)
		spec := mailedLab("lab")
		spec.Volumes = []api.VolumeMount{{Name: thesis.Name, Mount: api.HomeMount}}
		s.startCluster(spec)
		store := s.storeOf(s.node().Volume)
		if s.storeOf(homes) == store {
			s.moveVolume(homes)
		}
		s.burn(store)
		s.forget(store, false)
		s.wantClusterRunning()
		s.wantMails(1, "lab keeps its slot and its address")
		s.wantMails(0, "Data volume thesis is lost")
	})
}

func TestClusterComesBackWhenItsFrontendsHostHadAllItsDisks(t *testing.T) {
	both := []api.Class{api.ClassGateway, api.ClassStorage}
	playScenarioOn(t, fsm.FormatReads, [][]api.Class{{api.ClassCompute}, both, {api.ClassGateway}}, func(s *scenario) {
		others := append([]*host{s.hosts[2]}, s.stores...)
		s.cordon(others...)
		store, saved := s.loseHomes(labWith(), 1)
		s.require(s.gateway() == store, "the frontend is not beside its homes")
		s.forget(store, true)
		s.wantCondition("the frontend gets a new disk as soon as a store has room")
		s.wantCondition("no store has room for the homes")
		for _, h := range others {
			s.uncordon(h)
		}
		s.wantBackWith(s.homes(), saved[0])
	})
}

func TestClusterWaitsFreeOfChargeForItsOwnersChoice(t *testing.T) {
	choices := map[string]func(s *scenario, store *host, saved int64){
		"backup": func(s *scenario, _ *host, saved int64) {
			s.choose(s.homes(), api.VolumeRestore{Backup: s.volume(s.homes()).SavedAs})
			s.wantBackWith(s.homes(), saved)
		},
		"empty": func(s *scenario, _ *host, _ int64) {
			s.choose(s.homes(), api.VolumeRestore{Empty: true})
			s.wantBackWith(s.homes(), 0)
		},
		"release": func(s *scenario, _ *host, _ int64) { s.releaseCluster() },
		"the operator's second command": func(s *scenario, store *host, saved int64) {
			s.forget(store, true)
			s.forget(store, true)
			s.wantBackWith(s.homes(), saved)
		},
	}
	for name, choose := range choices {
		t.Run(name, func(t *testing.T) {
			playLoss(t, func(s *scenario) {
				store, saved := s.loseHomes(mailedLab("lab"), 1)
				s.forget(store, false)
				s.wantCondition("vcnctl volume restore lab.homes --empty")
				s.wantMails(1, "Without a choice vcn restores it on")
				s.wantFreeFor(time.Hour)
				s.require(s.countHeardGuests("compute-0") == 0, "a worker goes on with what it has cached of the lost homes")
				choose(s, store, saved[0])
			})
		})
	}
}

func TestWaitForAChoiceEndsAfterAWeekAndAWarning(t *testing.T) {
	for backups, then := range []string{"makes it empty", "restores it"} {
		t.Run(then, func(t *testing.T) {
			playLoss(t, func(s *scenario) {
				store, saved := s.loseHomes(mailedLab("lab"), backups)
				s.forget(store, false)
				s.run(7*oneDay - time.Hour)
				s.wantMails(2, "Without a choice vcn "+then)
				s.wantCondition("is lost")
				s.run(time.Hour)
				s.wantBackWith(s.homes(), append(saved, 0)[0])
			})
		})
	}
}

func TestRestoreWaitsForTheRepository(t *testing.T) {
	playLoss(t, func(s *scenario) {
		store, saved := s.loseHomes(mailedLab("lab"), 1)
		s.repositoryAway = true
		loss := s.forget(store, true)
		s.require(loss.Unlisted && loss.Data[0].Saved != nil, "the operator reads %+v", loss)
		s.run(time.Hour)
		s.wantMails(1, "That has to wait: the repository of backups cannot be read")
		s.repositoryAway = false
		s.run(pollsWithin)
		s.wantBackWith(s.homes(), saved[0])
	})
}

func TestOwnerIsOfferedTheBackupBeforeADamagedOne(t *testing.T) {
	playLoss(t, func(s *scenario) {
		store, saved := s.loseHomes(mailedLab("lab"), 2)
		s.damagedBackup = s.volume(s.homes()).SavedAs
		s.forget(store, true)
		s.run(10 * time.Minute)
		s.wantMails(1, "could not be restored")
		all, _ := s.listBackups(context.Background(), "")
		s.wantMails(1, "vcnctl volume restore "+all[0].ID[:8]+" lab.homes")
		s.choose(s.homes(), api.VolumeRestore{Backup: all[0].ID})
		s.wantBackWith(s.homes(), saved[0])
	})
}

func TestHomesAreNotEmptiedBesideABackupThatCouldNotBeRead(t *testing.T) {
	playLoss(t, func(s *scenario) {
		store, saved := s.loseHomes(mailedLab("lab"), 1)
		s.damagedBackup = s.volume(s.homes()).SavedAs
		s.forget(store, true)
		s.run(8 * oneDay)
		s.wantCondition("No backup of it could be read")
		s.damagedBackup = ""
		s.forget(store, true)
		s.wantBackWith(s.homes(), saved[0])
	})
}

func (s *scenario) awaitRestore() {
	s.waitFor("a restore", func() bool {
		return slices.ContainsFunc(s.log.view.Transfers(), func(x model.Transfer) bool { return x.Kind == model.TransferRestore && x.Active() })
	})
}

func TestRestoreOutlastsItsLeader(t *testing.T) {
	for name, until := range map[string]func(*scenario){"before": func(*scenario) {}, "half way": (*scenario).awaitRestore} {
		t.Run(name, func(t *testing.T) {
			playLoss(t, func(s *scenario) {
				store, saved := s.loseHomes(mailedLab("lab"), 1)
				s.forget(store, true)
				until(s)
				s.inflict("crash", s.leader)()
				s.wantBackWith(s.homes(), saved[0])
			})
		})
	}
}

func TestClusterEndsOrIsParkedHalfWayThroughItsRestore(t *testing.T) {
	t.Run("ends", func(t *testing.T) {
		playLoss(t, func(s *scenario) {
			store, _ := s.loseHomes(mailedLab("lab"), 1)
			homes := s.homes()
			s.damagedBackup = s.volume(homes).SavedAs // so that it takes minutes
			s.forget(store, true)
			s.awaitRestore()
			s.releaseCluster()
			s.wantMails(1, "Its backups stay")
			s.require(s.backedUp(homes, 1), "the backup is gone")
		})
	})
	t.Run("is parked", func(t *testing.T) {
		playLoss(t, func(s *scenario) {
			store, saved := s.loseHomes(mailedLab("lab"), 1)
			s.forget(store, true)
			s.awaitRestore()
			s.parkSoon()
			s.resume()
			s.wantBackWith(s.homes(), saved[0])
		})
	})
}

func TestRestoreGoesOnWhenItsNewStoreIsLostToo(t *testing.T) {
	playScenarioOn(t, fsm.FormatReads, [][]api.Class{{api.ClassCompute}, {api.ClassGateway}, {api.ClassStorage}}, func(s *scenario) {
		store, saved := s.loseHomes(labWith(), 1)
		s.forget(store, true)
		s.awaitRestore()
		second := s.storeOf(s.homes())
		s.burn(second)
		s.forget(second, false)
		s.wantBackWith(s.homes(), saved[0])
	})
}

func TestParkedClusterGetsItsDisksBackWhileItIsParked(t *testing.T) {
	playLoss(t, func(s *scenario) {
		s.startCluster(mailedLab("lab"))
		saved := s.backUp(s.homes())
		s.parkSoon()
		store := s.storeOf(s.homes())
		s.burn(store)
		s.forget(store, false)
		s.wantCondition("vcnctl volume restore lab.homes")
		s.wantMails(1, "lab stays parked")
		s.wantFreeFor(time.Hour)
		s.forget(store, true)
		s.wantSoon("a whole cluster", func() bool { return len(s.cluster().Conditions) == 0 && !s.cluster().Rebuilding })
		s.resume()
		s.wantBackWith(s.homes(), saved)
	})
}

func TestClusterRestartsWithItsRestoredDataVolume(t *testing.T) {
	for name, restore := range map[string]func(*scenario, *host, string){
		"operator": func(s *scenario, store *host, _ string) { s.forget(store, true) },
		"owner":    func(s *scenario, _ *host, id string) { s.choose(id, api.VolumeRestore{Backup: s.volume(id).SavedAs}) },
	} {
		t.Run(name, func(t *testing.T) {
			playLoss(t, func(s *scenario) {
				volume := s.createVolume(thesis)
				spec := mailedLab("lab")
				spec.Volumes = labWith(thesis.Name).Volumes
				s.startCluster(spec)
				if s.storeOf(volume) == s.storeOf(s.homes()) {
					s.moveVolume(volume)
				}
				saved, store := s.backUp(volume), s.storeOf(volume)
				s.burn(store)
				s.forget(store, false)
				s.wantCondition("vcnctl volume restore thesis")
				restore(s, store, volume)
				s.wantMails(1, "The nodes of cluster lab restart")
				now, _ := s.log.view.DataVolumeByName("studio", thesis.Name)
				s.wantBackWith(now.ID, saved)
			})
		})
	}
}

func TestBookedClusterBeginsWithItsRestoredHomes(t *testing.T) {
	playLoss(t, func(s *scenario) {
		homes := s.createVolume(thesis)
		spec := mailedLab("lab")
		spec.Volumes = []api.VolumeMount{{Name: thesis.Name, Mount: api.HomeMount}}
		s.startCluster(spec)
		saved := s.backUp(homes)
		s.releaseCluster()
		spec.Slot.Start = time.Now().Add(2 * time.Hour).UTC().Format(time.RFC3339)
		s.bookCluster(spec)
		store := s.storeOf(homes)
		s.burn(store)
		s.forget(store, false)
		s.wantCondition("vcnctl volume restore thesis")
		s.run(3 * time.Hour)
		s.wantFreeFor(time.Hour)
		s.forget(store, true)
		s.waitFor("an active cluster", func() bool { return s.cluster().State == api.StateActive })
		s.address = s.node().PublicIP
		s.wantBackWith(homes, saved)
	})
}

func TestRebuiltFrontendTakesTheRoomOfAWorker(t *testing.T) {
	playFullSite(t, 8, 8, func(s fullSite) {
		s.backUp(s.homes())
		store := s.storeOf(s.homes())
		s.burn(store)
		s.burn(s.home)
		s.forget(s.home, true)
		s.forget(store, true)
		s.wantSoon("a frontend", func() bool { return s.node().State == model.NodeReady })
		s.wantOff(1)
	})
}

func TestClusterOfAForgottenHostGetsRoomBeforeTheWaitlist(t *testing.T) {
	playScenario(t, func(s *scenario) {
		spec, spare := labWith(), s.hosts[2]
		spec.Frontend.CPUs = 8
		s.cordon(spare)
		store, saved := s.loseHomes(spec, 1)
		gateway := s.gateway()
		spec.Name = "rival"
		s.do("wait", func(ctx context.Context, c *control.Control) error {
			return errOf(c.ReserveWait(ctx, somebody(), spec, "6h"))
		})
		s.require(len(s.log.view.Waitlist()) == 1, "the rival does not wait")
		s.burn(gateway)
		s.forget(gateway, false)
		s.forget(store, false)
		s.run(time.Hour)
		s.uncordon(spare)
		s.run(time.Hour)
		s.require(s.gateway() == spare, "the frontend is on %s: %s", s.node().Host, s.node().Message)
		s.forget(store, true)
		s.wantBackWith(s.homes(), saved[0])
	})
}

func TestClusterComesBackOnNewHostsFromABackupThatTheRestoredStateLacks(t *testing.T) {
	all := []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}
	playScenarioOn(t, fsm.FormatReads, [][]api.Class{all, all, all, all, all}, func(s *scenario) {
		s.sendMails()
		fresh, old := s.hosts[:4], s.hosts[4:] // a world elects by a majority of all its hosts
		s.cordon(fresh...)
		s.startCluster(mailedLab("lab"))
		restore := s.saveState()
		saved := s.backUp(s.homes())
		s.writeFiles()
		s.burn(old...)
		restore()
		s.run(10 * time.Minute)
		s.fixSite()
		s.run(15 * time.Minute)
		for _, h := range fresh {
			s.uncordon(h)
		}
		for _, h := range old {
			s.forget(h, true)
		}
		s.wantBackWith(s.homes(), saved)
		s.wantMails(0, "It has no backup")
	})
}
