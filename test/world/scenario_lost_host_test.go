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

// strandFrontend starts a cluster of two workers, and takes the frontend's host away by lose. No other host can carry the frontend.
func (s *scenario) strandFrontend(lose func(*host)) (old, spare *host) {
	spec := labWith()
	spec.Workers[0].Count = 2
	s.startCluster(spec)
	old, spare = s.gateway(), s.hosts[1]
	if spare == old {
		spare = s.hosts[2]
	}
	s.cordon(spare)
	lose(old)
	s.waitFor("a frontend that stays", func() bool { return s.node().Stays != "" })
	return old, spare
}

func (s *scenario) powerNode(req api.PowerRequest) {
	s.do(req.Action, func(ctx context.Context, c *control.Control) error { return errOf(c.Power(ctx, somebody(), s.id, req)) })
}

// wantSoon fails unless the state is as wanted within a few minutes.
func (s *scenario) wantSoon(what string, wanted func() bool) {
	s.require(s.within(3*time.Minute, wanted), "waited in vain for %s: %s; %+v", what, s.cluster().Message, s.cluster().Conditions)
}

func (s *scenario) hasWorkers(count int) func() bool {
	return func() bool { return len(s.cluster().Nodes) == 1+count }
}

func TestClusterShrinksWhileItsFrontendIsLost(t *testing.T) {
	stop := func(s *scenario) {
		s.powerNode(api.PowerRequest{Action: api.PowerStop, Nodes: []string{"compute-1"}, Now: true})
	}
	shrink := func(s *scenario) { s.require(s.resize(1), "the shrink is refused") }
	for name, steps := range map[string][2]func(*scenario){"stop, then shrink": {stop, shrink}, "shrink, then stop": {shrink, stop}} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.strandFrontend(s.switchOff)
				steps[0](s)
				s.run(10 * time.Minute)
				s.require(len(s.cluster().Nodes) == 3, "the first step has removed a worker")
				steps[1](s)
				s.wantSoon("one worker", s.hasWorkers(1))
			})
		})
	}
}

func TestWorkerLeavesWhileItsHostIsCutOff(t *testing.T) {
	playScenarioOn(t, fsm.FormatReads, [][]api.Class{{api.ClassGateway}, {api.ClassCompute}, {api.ClassCompute}}, func(s *scenario) {
		spec := labWith()
		spec.Workers[0].Count, spec.Workers[0].CPUs = 2, 8
		s.startCluster(spec)
		s.cutFromLeader(s.host(s.cluster().Nodes[2].Host))
		s.waitFor("a lost worker", func() bool { return s.cluster().Nodes[2].State == model.NodeLost })
		s.run(time.Minute)
		s.require(s.countHeardGuests("compute-1") == 1, "the store has not vouched for the worker")
		s.require(s.resize(1), "the shrink is refused")
		s.wantSoon("one worker", s.hasWorkers(1))
		s.require(s.countHeardGuests("compute-1") == 0, "the worker has left, and can still be heard")
		s.wantClusterRunning()
	})
}

func (s *scenario) parkSoon() {
	s.require(s.park(), "the park is refused")
	s.wantSoon("a parked cluster", func() bool { return s.cluster().State == api.StateParked })
}

func TestClusterIsParkedAndResumedWhileItsOldFrontendStillRuns(t *testing.T) {
	for name, prepare := range map[string]func(*scenario){"stores": func(*scenario) {}, "shared store": (*scenario).addSharedStore} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				prepare(s)
				old, spare := s.strandFrontend(s.cutFromLeader)
				s.require(s.countHeardGuests(s.name) == 1, "the store has not vouched for the old frontend")
				vlan := s.cluster().VLAN
				s.parkSoon()
				s.require(s.countHeardGuests(s.name) == 0, "the cluster is parked, and its frontend can be heard")
				s.uncordon(spare)
				s.resume()
				s.wantClusterRunning()
				s.require(s.cluster().VLAN == vlan, "it has VLAN %d, and the lost host %d", s.cluster().VLAN, vlan)
				old.unheardBy = nil
				s.setGossip(old, model.HostAlive)
				s.stir()
				s.wantSoon("a clean host", func() bool { return len(old.machine.Inventory().Domains) == 0 })
				s.wantClusterRunning()
			})
		})
	}
}

func TestClusterIsParkedAfterAFailoverWhileTheHostIsStillLost(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old := s.gateway()
		reconnect := s.inflict("cut", old)
		s.awaitFailover(old)
		s.wantClusterRunning()
		s.parkSoon()
		s.wantFinding(api.FindingHeld, "lab was parked")
		reconnect()
		s.wantSoon("free identifiers", func() bool { return len(s.log.view.Leases()) == 0 })
	})
}

func TestOwnerIsToldThatANodeStartsAfterAShortPowerCut(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		gateway := s.gateway()
		s.stir()
		gateway.powerOff()
		gateway.powerOn(false)
		s.wantClusterRunning()
		s.wantEvent("reservation.degraded", "after a restart of its host")
	})
}
