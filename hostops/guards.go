package hostops

import (
	"context"
	"fmt"
	"net"
	"net/netip"
)

// PublicNIC is the index of a frontend's public card in DomainSpec.NICs.
const PublicNIC = 1

// PublicCard is a frontend's card in the public network, with the addresses that its cluster has leased.
type PublicCard struct {
	Node    LeasedNode
	MAC     string
	Address string // IPv4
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
	return [6]byte(m), a.As4(), nil
}

// Guards keeps frontends from using addresses of others in the public network.
type Guards interface {
	// Bind lets each card use its own MAC and address, and no other. That holds whether or not this process
	// runs. A card must be bound before its node starts: a card that was never bound is cut off. A card that a
	// later call leaves out keeps its addresses while its node runs. One invalid card does not hinder the others.
	Bind(ctx context.Context, cards []PublicCard) error
}
