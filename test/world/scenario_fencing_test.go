package world

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Without its safeguard, each of these scenarios has two frontends with one address or one disk.
// docs/design/agent.md lists all safeguards.

func (s *scenario) setGossip(h *host, status string) {
	h.gossip = status
	s.duties.gossip()
}

// leaveGossip cuts a host off, which has said that it leaves. The leader believes that at once, so only the lease makes it wait.
func (s *scenario) leaveGossip(h *host) {
	s.stir()
	h.deaf, h.mute = true, true
	s.setGossip(h, model.HostLeft)
}

// cutFromLeader has the leader take a host for dead that still reaches the stores.
func (s *scenario) cutFromLeader(h *host) {
	s.stir()
	h.unheardBy = s.leader
	s.setGossip(h, model.HostDead)
}

func TestLeaderWaitsForTheLeaseThatItGranted(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old := s.gateway()
		s.leaveGossip(old)
		s.awaitFailover(old)
		s.wantClusterRunning()
	})
}

// Too few random worlds show this planted mistake.
func TestLeaseThatLastsLongerThanGrantedIsNoticed(t *testing.T) {
	var noticed string
	playScenario(t, func(s *scenario) {
		defer func() { noticed, s.failure = s.failure, "" }()
		s.tamper.lease = 10 * time.Minute
		s.startCluster(labWith())
		s.stir() // only real renewals have the mistake
		s.run(calmAfter / 2)
		old := s.gateway()
		s.leaveGossip(old)
		old.crash() // so only the kernel can end the lease
		s.awaitFailover(old)
		s.wantClusterRunning()
	})
	if !strings.Contains(noticed, "is the address of two nodes") {
		t.Errorf("the checks say %q", noticed)
	}
}

func TestNewLeaderRespectsEarlierLeases(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old := s.gateway()
		s.leaveGossip(old)
		s.loseLeader()
		s.awaitFailover(old)
		s.wantClusterRunning()
	})
}

func TestStoreRemembersItsVouch(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old := s.gateway()
		s.cutFromLeader(old)
		s.awaitFailover(old)
		s.require(s.countHeardGuests(s.name) == 1, "the store has not vouched for the old frontend")
		s.wantClusterRunning()
	})
}

func TestRestartedStoreRespectsEarlierVouches(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old, store := s.gateway(), s.storeOf(s.homes())
		s.cutFromLeader(old)
		s.awaitFailover(old)
		s.require(s.countHeardGuests(s.name) == 1, "the store has not vouched for the old frontend")
		old.mute = true // so the next process gives no vouch of its own
		store.crash()
		store.start()
		s.wantClusterRunning()
	})
}

func TestFailoverWaitsForATargetThatDoesNotAnswer(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old, store := s.gateway(), s.storeOf(s.homes())
		store.machine.Fail("Targets.*", -1, errDriver)
		s.run(5 * time.Minute)
		s.cutFromLeader(old)
		s.awaitFailover(old)
		s.run(5 * time.Minute)
		for d := range s.gateway().machine.Active {
			s.require(d.Node != s.node().Name, "the frontend has started without a fence")
		}
		store.machine.Heal("Targets.*")
		s.wantClusterRunning()
	})
}

func TestReplacedNodeStaysSilentWhenItsHostReturns(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old := s.gateway()
		reconnect := s.inflict("cut", old)
		s.awaitFailover(old)
		s.wantClusterRunning()
		old.machine.Fail("Domains.Remove", -1, errDriver)
		reconnect()
		s.run(time.Minute)
		s.wantClusterRunning()
	})
}

// addSharedStore adds a shared store, which gets all new disks.
func (s *scenario) addSharedStore() {
	s.cordon(s.stores...)
	s.addStore(parent(s.leader.dir))
	for _, h := range s.keepers() {
		s.mustApply(fsm.HostRegister{Host: h.describe()}, time.Now())
	}
	for _, h := range s.hosts {
		h.crash()
		h.start()
	}
	s.run(time.Minute)
}

func (s *scenario) isBarred(h *host) bool {
	return slices.Contains(s.log.view.AssignmentFor(s.store.id).Clients, model.ClientWork{Addr: h.storeAddr().String(), Barred: true})
}

func TestSharedStoreBarsALostHostUntilItsNodesAreGone(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.addSharedStore()
		s.startCluster(labWith())
		old := s.gateway()
		reconnect := s.inflict("cut", old)
		s.awaitFailover(old)
		s.require(s.countHeardGuests(s.name) == 1, "the store has not vouched for the old frontend")
		s.wantClusterRunning()
		old.machine.Fail("Domains.Remove", -1, errDriver)
		reconnect()
		s.run(time.Minute)
		s.require(s.isBarred(old), "the host is admitted with its old frontend")
		old.machine.Heal("Domains.Remove")
		s.waitFor("the end of the bar", func() bool { return !s.isBarred(old) })
		s.wantClusterRunning()
	})
}

func TestLateReportLiftsNoBar(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.addSharedStore()
		s.startCluster(labWith())
		old := s.gateway()
		withoutNodes := model.HostReport{Host: old.id, Applied: old.proc.sent.Applied}
		s.inflict("cut", old)
		s.awaitFailover(old)
		s.mustApply(fsm.HostStatusSet{Host: old.id, Status: model.HostAlive}, time.Now())
		s.do("report", func(ctx context.Context, c *control.Control) error { return c.Report(ctx, withoutNodes) })
		s.require(s.isBarred(old), "a report from before the bar has lifted it")
	})
}
