package netlink

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

// Address is an IPv4 address of this host.
type Address struct {
	Prefix netip.Prefix // the address, with the length of its network's prefix
	Link   string
	MTU    int
	// Up says that the link has a carrier, and Default that a default route leads over it.
	Up, Default bool
}

// Addresses returns the addresses of this host that other machines may reach. It leaves out vcn's own links.
func Addresses() (all []Address, err error) {
	err = withHandle(func(h *nl.Handle) error {
		r, err := readRouting(h)
		all = r.addresses
		return err
	})
	return all, err
}

// routing has a host's IPv4 addresses and the routes of its main table, without those of vcn's NAT bridge.
type routing struct {
	addresses []Address
	routes    []route
}

type route struct {
	to   netip.Prefix
	link string
}

func readRouting(h *nl.Handle) (r routing, err error) {
	routes, err := dump(func() ([]nl.Route, error) { return h.RouteList(nil, nl.FAMILY_V4) })
	if err != nil {
		return r, fmt.Errorf("read routes: %w", err)
	}
	addresses, err := dump(func() ([]nl.Addr, error) { return h.AddrList(nil, nl.FAMILY_V4) })
	if err != nil {
		return r, fmt.Errorf("read addresses: %w", err)
	}
	links := map[int]*nl.LinkAttrs{} // a full host has thousands of links, and few of them have a route
	foreignLink := func(index int) *nl.LinkAttrs {
		if _, known := links[index]; !known {
			links[index] = nil
			if l, err := h.LinkByIndex(index); err == nil && !strings.HasPrefix(l.Attrs().Alias, hostops.Mark+":") {
				links[index] = l.Attrs()
			}
		}
		return links[index]
	}
	for _, x := range routes {
		for _, hop := range append(x.MultiPath, &nl.NexthopInfo{LinkIndex: x.LinkIndex}) {
			if l := foreignLink(hop.LinkIndex); l != nil {
				r.routes = append(r.routes, route{prefixOf(x.Dst), l.Name})
			}
		}
	}
	for _, a := range addresses {
		if l := foreignLink(a.LinkIndex); l != nil && a.IP.IsGlobalUnicast() {
			isDefault := slices.ContainsFunc(r.routes, func(x route) bool { return x.link == l.Name && x.to.Bits() == 0 })
			r.addresses = append(r.addresses, Address{prefixOf(a.IPNet), l.Name, l.MTU, l.Flags&net.FlagRunning != 0, isDefault})
		}
	}
	return r, nil
}

// prefixOf converts an IPv4 network. A default route may have none.
func prefixOf(n *net.IPNet) netip.Prefix {
	if n == nil {
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}
	address, _ := netip.AddrFromSlice(n.IP)
	bits, _ := n.Mask.Size()
	return netip.PrefixFrom(address.Unmap(), bits)
}

// outsideLinks returns the links with a default route, and the one with the address that users reach.
func (r routing) outsideLinks(userAddress netip.Addr) (links []string) {
	for _, a := range r.addresses {
		if (a.Default || a.Prefix.Addr() == userAddress) && !slices.Contains(links, a.Link) {
			links = append(links, a.Link)
		}
	}
	return links
}

// linksTowards returns the links whose routes, other than a default route, lead to one of some addresses.
func (r routing) linksTowards(addresses []netip.Addr) (links []string) {
	for _, x := range r.routes {
		if x.to.Bits() > 0 && slices.ContainsFunc(addresses, x.to.Contains) {
			links = append(links, x.link)
		}
	}
	return links
}

// insideNetworks returns this host's addresses, and all that it reaches otherwise than over the outside links. The
// link with the address local always counts as inside, except for its default route.
func (r routing) insideNetworks(local netip.Addr, outside []string) (networks []netip.Prefix) {
	hostsLink := ""
	for _, a := range r.addresses {
		networks = append(networks, netip.PrefixFrom(a.Prefix.Addr(), 32))
		if a.Prefix.Addr() == local {
			networks, hostsLink = append(networks, a.Prefix), a.Link
		}
	}
	for _, x := range r.routes {
		if x.to.Bits() > 0 && (x.link == hostsLink || !slices.Contains(outside, x.link)) {
			networks = append(networks, x.to)
		}
	}
	return networks
}
