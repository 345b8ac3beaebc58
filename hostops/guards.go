package hostops

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
)

// PublicNIC is the index of a frontend's public card in DomainSpec.NICs.
const PublicNIC = 1

// PublicCard is a frontend's card in the public network, with the addresses that its cluster has leased.
type PublicCard struct {
	Node    LeasedNode
	MAC     string
	Address string // IPv4
	// Closed has the only connections that pass, beside this host's own to port 22. Nil allows all.
	Closed *Perimeter
	// NAT is set if the card is on NATBridge, and not on the operator's public bridge.
	NAT *NAT
}

// Parse returns the card's addresses as they are in a frame. The error is ErrInvalid.
func (c PublicCard) Parse() (mac [6]byte, address [4]byte, err error) {
	m, err := net.ParseMAC(c.MAC)
	if err != nil || len(m) != len(mac) {
		return mac, address, fmt.Errorf("%w: public MAC %q of %s: want six bytes", ErrInvalid, c.MAC, c.Node.Reservation)
	}
	a, err := netip.ParseAddr(c.Address)
	if err != nil || !a.Is4() {
		return mac, address, fmt.Errorf("%w: public address %q of %s: want IPv4", ErrInvalid, c.Address, c.Node.Reservation)
	}
	if c.Closed != nil && slices.ContainsFunc(slices.Concat(c.Closed.Reach, c.Closed.From), func(r Rule) bool { return !r.Net.IsValid() || !r.Net.Addr().Is4() }) {
		return mac, address, fmt.Errorf("%w: rules %v of %s: want IPv4 networks", ErrInvalid, *c.Closed, c.Node.Reservation)
	}
	if c.NAT != nil {
		err = c.NAT.check(a)
	}
	return [6]byte(m), a.As4(), err
}

// Perimeter lists whom a cluster may connect to, and who may connect to it. An empty list allows nothing.
type Perimeter struct{ Reach, From []Rule }

// Rule allows connections with an IPv4 network. Without Ports it allows every protocol.
type Rule struct {
	Net   netip.Prefix
	Ports Ports
}

// Ports are those of a connection's server.
type Ports struct {
	First, Last int
	Protocol    string // tcp or udp
}

// Reaches reports whether a cluster may connect to a server. A nil perimeter allows all.
func (closed *Perimeter) Reaches(protocol string, server netip.AddrPort) bool {
	return closed == nil || slices.ContainsFunc(closed.Reach, func(r Rule) bool {
		p, port := r.Ports, int(server.Port())
		return r.Net.Contains(server.Addr()) && (p == Ports{} || p.Protocol == protocol && p.First <= port && port <= p.Last)
	})
}

// Guards keeps frontends from using addresses of others in the public network, and closes clusters.
type Guards interface {
	// Bind lets each card use its own MAC and address, and no other. That holds whether or not this process
	// runs. A card must be bound before its node starts: a card that was never bound is cut off. A card that a
	// later call leaves out keeps its addresses while its node runs. One invalid card does not hinder the others.
	// A card that is closed or behind NAT is cut off if its rules cannot be enforced.
	Bind(ctx context.Context, cards []PublicCard) error
	// Dropped returns how many packets the rules of a closed frontend have dropped since it runs closed on this host.
	Dropped(ctx context.Context, n LeasedNode) (int64, error)
}

// Clocks sets the clocks of nodes that may reach no time server.
type Clocks interface {
	// SetClock gives a node this host's time, unless it has it within half a second. Errors: as of Guests.Run.
	SetClock(ctx context.Context, n LeasedNode) error
}
