package netboot

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/daemon/netboot/wire"
)

const (
	// underlayLink is the name of a new host's card for private networks, if it has one of its own.
	underlayLink = "underlay0"
	ethernetMTU  = 1500
)

// Underlay is how the hosts carry the private networks of clusters.
type Underlay struct {
	MTU int // that its card needs
	// Apart says that this host has a card for it beside the one with its address.
	Apart bool
	// Addressed says that the networks travel between the hosts' addresses, as VXLAN does.
	Addressed bool
}

// UnderlayLink returns network.underlay of a new host; empty means the card with its address.
func UnderlayLink(r api.InstallRequest) string {
	if r.Underlay == "" || r.Underlay == r.MAC {
		return ""
	}
	return underlayLink
}

// check refuses an order whose host would be booked for nodes that reach no others.
func (u Underlay) check(r api.InstallRequest) []api.FieldError {
	nodes := slices.Contains(r.Classes, api.ClassCompute) || slices.Contains(r.Classes, api.ClassGateway)
	switch {
	case u.Addressed && UnderlayLink(r) != "":
		return []api.FieldError{{Field: "underlay", Value: r.Underlay, Want: "none: the driver vxlan uses the card with the host's address"}}
	case u.Apart && !u.Addressed && nodes && r.Underlay == "":
		return []api.FieldError{{Field: "underlay", Want: "the hardware address of the card for private networks, because the host that installs has a card of its own for them; it may be the one that the machine boots from"}}
	}
	return nil
}

// cardFiles configure the card with the host's address as own says, and the underlay with its MTU.
func cardFiles(o order, own string, mtu int) []wire.File {
	const dir = "/etc/systemd/network/"
	size := ""
	if mtu > ethernetMTU {
		size = fmt.Sprintf("MTUBytes=%d\n", mtu)
	}
	if UnderlayLink(o.InstallRequest) == "" {
		if size != "" {
			own += "\n[Link]\n" + size
		}
		return []wire.File{{Path: dir + "10-hosts.network", Mode: 0o644, Content: own}}
	}
	link := "[Match]\nPermanentMACAddress=" + o.Underlay + "\n\n[Link]\n"
	return []wire.File{
		{Path: dir + "10-hosts.network", Mode: 0o644, Content: own},
		{Path: dir + "15-underlay.link", Mode: 0o644, Content: link + "Name=" + underlayLink + "\n"},
		// The card is up without an address before vcnd starts.
		{Path: dir + "15-underlay.network", Mode: 0o644, Content: link + size + "RequiredForOnline=carrier\n\n[Network]\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n"},
	}
}
