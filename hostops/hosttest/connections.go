package hosttest

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"vcn/hostops"
)

// ConnectionsEnv is one host with a public bridge.
type ConnectionsEnv struct {
	Connections hostops.Connections
	Guards      hostops.Guards
	Leases      hostops.Leases
	// Start starts a frontend, and returns its public tap. sends is as in GuardsEnv, with the card's own addresses.
	Start func(c hostops.PublicCard) (tap hostops.Tap, sends func() bool)
	// DeleteBridge deletes the public bridge. The result makes it anew, with its NIC alone.
	DeleteBridge func() (remake func())
	// Portal answers until ClosePortal.
	Portal      netip.AddrPort
	ClosePortal func()
}

// TestConnections checks the contract of hostops.Connections.
func TestConnections(t *testing.T, e ConnectionsEnv) {
	t.Run("taps come back with their rules and leases", func(t *testing.T) { tapsComeBack(t, e) })
	t.Run("a dead portal is named", func(t *testing.T) {
		portals := []netip.AddrPort{e.Portal}
		if faults := e.Connections.PortalFaults(t.Context(), portals); len(faults) > 0 {
			t.Errorf("while it answers: %v", faults)
		}
		e.ClosePortal()
		if e.Connections.PortalFaults(t.Context(), portals)[e.Portal] == nil {
			t.Error("a closed portal has no fault")
		}
	})
}

func tapsComeBack(t *testing.T, e ConnectionsEnv) {
	ctx := t.Context()
	node := hostops.LeasedNode{Reservation: "r-a", Node: "frontend", Generation: 1}
	open := hostops.PublicCard{Node: node, MAC: "02:76:63:00:01:0a", Address: "192.0.2.10"}
	closed := open
	closed.Closed = &hostops.Perimeter{}
	tap, sends := e.Start(open)
	wantFault := func(tap hostops.Tap, detail string, loose bool) {
		t.Helper()
		faults, err := e.Connections.TapFaults(ctx, []hostops.Tap{tap})
		f, found := faults[tap]
		described := strings.Contains(f.Detail, detail) && f.Loose == loose
		if err != nil || found != (detail != "") || !described {
			t.Errorf("faults are %+v, %v; want %q, loose: %v", faults, err, detail, loose)
		}
	}
	wantFault(tap, "", false)
	wantFault(hostops.Tap{Name: "vcntnone", Bridge: tap.Bridge}, "vcntnone is missing", false)

	remake := e.DeleteBridge()
	wantFault(tap, tap.Bridge+" is missing", false)
	if err := e.Connections.Reattach(ctx, tap); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("Reattach without a bridge: %v, want ErrNotFound", err)
	}
	remake()
	if err := e.Connections.Reattach(ctx, tap); !errors.Is(err, hostops.ErrDenied) {
		t.Errorf("Reattach of a card that is not bound: %v, want ErrDenied", err)
	}
	for _, c := range []struct {
		name   string
		card   hostops.PublicCard
		silent []hostops.LeasedNode
		sends  bool
	}{
		{"open", open, nil, true},
		{"closed while it was loose", closed, nil, false},
		{"opened while it was loose", open, nil, true},
		{"fenced", open, []hostops.LeasedNode{node}, false},
	} {
		e.DeleteBridge()()
		if err := errors.Join(e.Guards.Bind(ctx, []hostops.PublicCard{c.card}), e.Leases.Renew(ctx, 0, nil, c.silent)); err != nil {
			t.Fatal(err)
		}
		wantFault(tap, "not on the bridge "+tap.Bridge, true)
		if sends() {
			t.Errorf("%s: a loose tap sends", c.name)
		}
		for range 2 {
			if err := e.Connections.Reattach(ctx, tap); err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
		}
		wantFault(tap, "", false)
		if sends() != c.sends {
			t.Errorf("%s: after Reattach it sends: %v", c.name, !c.sends)
		}
	}
}
