package world

import (
	"context"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// These scripts rely on the checks of all worlds, and so show that those notice each harm.

// tellOwner makes a request for the cluster, whose answer the checks then go by.
func (s *scenario) tellOwner(what string, do func(context.Context, *control.Control) (*model.Reservation, error)) {
	s.do(what, func(ctx context.Context, c *control.Control) error {
		r, err := do(ctx, c)
		if err == nil {
			s.id = r.ID
			s.people.hears(what, r, nil)
		}
		return err
	})
	s.run(time.Minute)
}

func (s *scenario) bookLab(start, length string, end *api.AtEnd) {
	s.tellOwner("reserve", func(ctx context.Context, c *control.Control) (*model.Reservation, error) {
		spec := labWith()
		spec.Slot, spec.AtEnd = api.Slot{Start: start, For: length}, end
		spec.Users = append(spec.Users, mallory)
		return c.Reserve(ctx, somebody(), spec)
	})
}

func (s *scenario) wantState(want api.State) {
	if r := s.cluster(); r.State != want {
		s.fail("the cluster is %q (%s), want %s", r.State, r.Message, want)
	}
}

// restoreAndFix restores a state under the running cluster, and has the operator follow the doctor. Nothing may be lost.
func (s *scenario) restoreAndFix(saved *fsm.View) {
	s.wantState(api.StateActive)
	s.hosts[0].restoreState(saved)
	if len(s.guests) == 0 {
		s.fail("no guest ran before the restore")
	}
	s.watchFor(time.Hour)
	s.wantState(api.StateActive)
	delete(s.excused, lostUsage)
	if s.recovery != nil || len(s.guests)+len(s.excused) > 0 {
		s.fail("recovery under way: %t; guests not heard: %v; excuses: %v", s.recovery != nil, s.guests, s.excused)
	}
}

func TestClusterExtendedAfterTheSnapshotRunsOn(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.bookLab(api.StartAsap, "2h", nil)
		s.run(90 * time.Minute)
		saved := s.log.view
		s.tellOwner("extend", func(ctx context.Context, c *control.Control) (*model.Reservation, error) {
			return c.Change(ctx, somebody(), s.id, api.Change{Extend: new("7d")}, "")
		})
		s.run(90 * time.Minute)
		s.restoreAndFix(saved)
	})
}

func TestClusterReservedAfterTheSnapshotRunsOn(t *testing.T) {
	playScenario(t, func(s *scenario) {
		saved := s.log.view
		s.bookLab(api.StartAsap, "10d", nil)
		s.passDays(3 * oneDay)
		s.restoreAndFix(saved)
	})
}

func TestClusterStartedAfterTheSnapshotKeepsItsDisks(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.bookLab(time.Now().Add(2*time.Hour).UTC().Format(time.RFC3339), "8h", nil)
		s.wantState(api.StateBooked)
		saved := s.log.view
		s.run(3 * time.Hour)
		s.restoreAndFix(saved)
	})
}

func TestRestoreGivesNoAccessBack(t *testing.T) {
	for kind, deny := range map[denialKind]func(*access, context.Context, *control.Control) error{
		closedProject:    (*access).toggleProject,
		closedCluster:    (*access).toggleCluster,
		removedAccount:   (*access).removeAccount,
		suspendedProject: (*access).toggleSuspension,
		revokedToken:     (*access).replaceToken,
		removedMember:    (*access).moveBen,
		removedPerson:    (*access).toggleBensRemoval,
	} {
		t.Run(string(kind), func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.introduceBen(time.Now())
				s.bookLab(api.StartAsap, "8h", nil)
				s.do("add ben", s.access.moveBen)
				s.do("create a token", s.access.createToken)
				s.run(time.Hour)
				saved := s.log.view
				s.do("take access away", func(ctx context.Context, c *control.Control) error { return deny(&s.access, ctx, c) })
				if s.access.checkState(saved) == nil {
					s.fail("the check finds no access in the snapshot")
				}
				s.run(time.Minute)
				s.restoreAndFix(saved)
			})
		})
	}
}

func TestRestoreGivesNoHomeBack(t *testing.T) {
	type change = func(*villagers, context.Context, *control.Control, *possession) error
	setCoOwner := func(add bool) change {
		return func(h *villagers, ctx context.Context, c *control.Control, o *possession) error {
			return h.setCoOwner(ctx, c, o, anna, rudi, add)
		}
	}
	for name, narrow := range map[string]change{"unshare": (*villagers).toggleSharing, "hand over": (*villagers).handOver, "remove a co-owner": setCoOwner(false)} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				do := func(what string, request change) {
					s.do(what, func(ctx context.Context, c *control.Control) error {
						return request(&s.villagers, ctx, c, s.villagers.all[0])
					})
					s.run(time.Minute)
				}
				s.villagers.foundVillage(time.Now())
				s.bookLab(api.StartAsap, "8h", nil)
				s.do("make a home", func(ctx context.Context, c *control.Control) error { return s.villagers.create(ctx, c, anna, true) })
				s.run(time.Hour)
				do("make a snapshot", (*villagers).snapshot)
				do("share it", (*villagers).toggleSharing)
				do("name a co-owner", setCoOwner(true))
				saved := s.log.view
				do(name, narrow)
				if s.villagers.checkState(saved) == nil {
					s.fail("the check finds nothing wrong with the snapshot")
				}
				s.restoreAndFix(saved)
			})
		})
	}
}

func TestVolumeThatOnlyAnAbsentStoreKnewIsKept(t *testing.T) {
	playScenario(t, func(s *scenario) {
		restore := s.saveState()
		volume := s.createVolume(thesis)
		s.startCluster(labWith(thesis.Name))
		s.releaseCluster()
		switchOn := s.inflict("power", s.storeOf(volume))
		restore()
		s.fixSite()
		s.waitFor("the end of the recovery", func() bool { return s.recovery == nil })
		switchOn()
		s.fixSite()
		s.passDays(graceLasts)
		s.wantFilesKept(volume)
	})
}

func TestDataOutlastsAnOutageBySevenDays(t *testing.T) {
	for name, end := range map[string]*api.AtEnd{"released at its end": nil, "parked at its end": {Action: api.EndPark, ParkFor: "30d"}} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.bookLab(api.StartAsap, "10d", end)
				s.createVolume(api.VolumeRequest{Name: "results", Project: "studio", Size: api.GiB, For: "30d"})
				s.run(time.Hour)
				s.cutPower(60 * oneDay)
				s.passDays(graceLasts - time.Hour)
				s.wantState(api.StateParked)
				s.passDays(31 * oneDay)
				for _, h := range s.stores {
					left := h.machine.Inventory().Volumes
					s.require(len(left) == 0, "%v never expire", left)
				}
			})
		})
	}
}

func TestNodesAreHeardForMinutesAfterACleanStop(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		stopped := s.gateway()
		s.inflict("stop", stopped)
		s.run(9 * time.Minute)
		s.require(s.gateway() == stopped && s.countHeardGuests(api.FrontendName) == 1, "the frontend has not stayed")
		s.awaitFailover(stopped)
		s.wantClusterRunning()
	})
}

func TestGuestThatIsSilentAfterARestoreIsNoticed(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.bookLab(api.StartAsap, "8h", nil)
		s.run(time.Hour)
		s.hosts[0].restoreState(s.log.view)
		s.run(examineEvery)
		s.must("the end of the gateway's leases", s.gateway().kernel.set(0))
		debts := s.guestDebts()
		s.require(len(debts) == 2, "want a debt for each of the frontend's two disks, got %v", debts)
	})
}
