package fake

import (
	"net/netip"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

func TestConnectionsConformance(t *testing.T) {
	h := newHost(t, Config{})
	hosttest.TestConnections(t, hosttest.ConnectionsEnv{
		Connections: h.Connections(), Guards: h.Guards(), Leases: h.Leases(),
		Start: func(c hostops.PublicCard) (hostops.Tap, func() bool) {
			s := spec(c.Node.Node, c.Node.Generation)
			s.Reservation = c.Node.Reservation
			s.NICs = []hostops.NIC{{MAC: "02:76:63:00:00:01", Bridge: hostops.BridgeName(20)}, {MAC: c.MAC, Bridge: PublicLink}}
			if err := h.Domains().Ensure(t.Context(), s); err != nil {
				t.Error(err)
			}
			name := hostops.TapName(s.Reservation, s.Node, s.Generation, hostops.PublicNIC, 0)
			return hostops.Tap{Name: name, Bridge: PublicLink}, func() bool { return h.MaySend(c) && h.Speaks(c.Node) }
		},
		DeleteBridge: func() func() { return h.DeleteBridge(PublicLink) },
		Portal:       netip.MustParseAddrPort("192.0.2.2:3260"),
		ClosePortal:  func() { h.CutStorage(true) },
	})
}
