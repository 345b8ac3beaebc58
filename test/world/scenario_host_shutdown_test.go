package world

import (
	"testing"
	"time"

	"vcn/internal/vitals"
)

func TestFrontendFailsOverRightAfterItsHostsShutdown(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old, began := s.gateway(), time.Now()
		powerOn := s.inflict("shutdown", old)
		s.awaitFailover(old)
		s.require(time.Since(began) < 30*time.Second, "the failover took %s", time.Since(began))
		s.wantClusterRunning()
		powerOn()
		s.wantClusterRunning()
	})
}

// Gossip may be of the boot before.
func TestGossipOfAShutdownShortensNoLease(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		old := s.gateway()
		s.stir()
		old.proc.gossipShutdown(vitals.NodesStopped)
		old.deaf, old.mute = true, true
		s.awaitFailover(old)
		s.wantClusterRunning()
	})
}

func TestClusterComesBackAfterAllHostsHaveShutDown(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		var switches []func()
		for _, h := range s.hosts {
			switches = append(switches, s.inflict("shutdown", h))
		}
		s.run(2 * time.Minute)
		for _, h := range s.hosts {
			s.require(h.dark && h.shutdown == vitals.NodesStopped, "%s has not shut down in order", h.id)
		}
		for _, powerOn := range switches {
			powerOn()
		}
		s.wantClusterRunning()
	})
}
