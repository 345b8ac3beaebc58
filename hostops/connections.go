package hostops

import (
	"context"
	"net/netip"
)

// Tap is the host's link of a running node's NIC, with the bridge that it belongs on.
type Tap struct {
	Name   string // from Domain.Taps
	Bridge string
}

// TapFault says why a tap carries no traffic.
type TapFault struct {
	Detail string // for people
	// Loose says that tap and bridge exist, and that Reattach would join them.
	Loose bool
}

// Connections checks what joins running nodes to their networks and disks. Other programs of the host can break that.
type Connections interface {
	// TapFaults returns the faults of those taps that have one.
	TapFaults(ctx context.Context, taps []Tap) (map[Tap]TapFault, error)
	// Reattach puts a tap on its bridge, and brings it up. A public tap first gets the rules of the last Guards.Bind.
	// Leases hold as before. Errors: ErrNotFound (no such tap or bridge), ErrDenied (a public card is not bound).
	Reattach(ctx context.Context, t Tap) error
	// PortalFaults says of each portal that this host cannot reach why not. It takes a few seconds at most.
	PortalFaults(ctx context.Context, portals []netip.AddrPort) map[netip.AddrPort]error
}
