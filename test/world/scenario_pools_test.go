package world

import (
	"context"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
)

// moveToNewNetwork replaces all public addresses.
func (s *scenario) moveToNewNetwork() {
	s.do("add a network", func(ctx context.Context, c *control.Control) error {
		return c.ChangePools(ctx, operator(), api.PoolRequest{PublicPool: "198.51.100.10-198.51.100.14/25", PublicGateway: "198.51.100.1"}, false)
	})
	s.do("retire the first network", func(ctx context.Context, c *control.Control) error {
		return c.RetireFromPools(ctx, operator(), api.PoolRequest{PublicPool: "192.0.2.0/24"})
	})
}

func (s *scenario) wantPublicNetwork(bits int, gateway string) {
	c := s.log.view.AssignmentFor(s.node().Host).Clusters[s.id]
	s.require(c.PublicBits == bits && c.PublicGateway == gateway, "the frontend is in a /%d via %s, want a /%d via %s", c.PublicBits, c.PublicGateway, bits, gateway)
}

func TestClusterKeepsAPublicNetworkThatTheSnapshotLacks(t *testing.T) {
	playScenario(t, func(s *scenario) {
		saved := s.log.view
		s.moveToNewNetwork()
		spec := labWith()
		spec.KeepAddress = true
		s.startCluster(spec)
		s.restoreAndFix(saved)
		s.wantClusterRunning()
		s.wantPublicNetwork(25, "198.51.100.1")
	})
}

func TestRestoreDoesNotBringAnOldGatewayBack(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		saved := s.log.view
		s.do("set the gateway", func(ctx context.Context, c *control.Control) error {
			return c.SetPoolGateway(ctx, operator(), api.PoolGatewayRequest{PublicGateway: "192.0.2.254"})
		})
		s.run(time.Minute)
		s.restoreAndFix(saved)
		s.wantPublicNetwork(24, "192.0.2.254")
	})
}
