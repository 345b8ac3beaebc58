package fsm

import (
	"fmt"
	"net/netip"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// A site without public addresses gives its frontends addresses of the network Pools.NAT. They are ranges of the
// public pool, so the calendar and the leases treat them as any other. Each gateway is the router of that network
// for the frontends that it carries.

const natBitsMin, natBitsMax = 16, 28

// WithNAT returns the pools with a network behind NAT in place of the public addresses. The router gets its first
// address, and frontends get the others. The error is ErrInvalid with an api.FieldError.
func (p Pools) WithNAT(text string) (Pools, error) {
	network, err := netip.ParsePrefix(text)
	if err != nil || !network.Addr().Is4() || network != network.Masked() || network.Bits() < natBitsMin || network.Bits() > natBitsMax {
		return p, wrongPool("nat-network", text, fmt.Sprintf("an IPv4 network of /%d to /%d, such as 10.63.252.0/22", natBitsMin, natBitsMax))
	}
	router, last := usable(network)
	p.NAT = network.String()
	return p.With(PoolRange{Kind: LeasePublic, Text: fmt.Sprintf("%s-%s/%d", router.Next(), last, network.Bits()), Gateway: router.String()})
}

// natNetwork returns the network behind NAT. That of a site without one contains and overlaps nothing.
func (p Pools) natNetwork() netip.Prefix {
	if p.NAT == "" {
		return netip.Prefix{}
	}
	network, _ := netip.ParsePrefix(p.NAT) // WithNAT has checked it
	return network
}

// BehindNAT reports whether an address of a frontend or a router is in the network behind NAT.
func (p Pools) BehindNAT(address string) bool {
	if p.NAT == "" {
		return false
	}
	a, _ := netip.ParseAddr(address) // no network contains an invalid one
	return p.natNetwork().Contains(a)
}

// BehindNAT is Pools.BehindNAT for the site's pools.
func (v *View) BehindNAT(address string) bool {
	m, err := v.meta()
	return err == nil && m.Pools.BehindNAT(address)
}

// checkBesideNAT refuses a public range that would change the network behind NAT, or its router.
func (p Pools) checkBesideNAT(x part) error {
	nat := p.natNetwork()
	if !nat.Overlaps(x.network) {
		return nil
	}
	if x.network != nat {
		return x.wrong("a network that does not overlap the one behind NAT, %s", nat)
	}
	if router, _ := usable(nat); x.Gateway != "" && x.Gateway != router.String() {
		return wrongPool("public-gateway", x.Gateway, fmt.Sprintf("an address outside %s: each gateway is the router of that network, as %s", nat, router))
	}
	return nil
}

// bridgedParts returns the ranges of public addresses that are not behind NAT, also the retiring ones.
func (p Pools) bridgedParts() []part {
	return slices.DeleteFunc(p.knownParts(LeasePublic), func(x part) bool { return x.network == p.natNetwork() })
}

// NeedPublicBridge reports whether a frontend may have an address that only a gateway with a public bridge can carry.
func (p Pools) NeedPublicBridge() bool { return len(p.bridgedParts()) > 0 }

// checkPublicBridges refuses a range of a public network while some gateway has no bridge into one.
func (t *tx) checkPublicBridges(p Pools, x part) error {
	if x.Kind != LeasePublic || x.network == p.natNetwork() {
		return nil
	}
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		if h.NoPublicBridge && h.Status != model.HostForgotten && slices.Contains(h.Classes, api.ClassGateway) {
			return x.wrong("a public bridge on each gateway first: set network.publicBridge on %s, and restart its vcnd", h.Name)
		}
	}
	return nil
}

// dropGatewayWithoutBridge takes the class gateway from a registering host that could not carry each frontend.
func (t *tx) dropGatewayWithoutBridge(h *model.Host) {
	if m, err := t.meta(); err == nil && h.NoPublicBridge && m.Pools.NeedPublicBridge() {
		h.Classes = slices.DeleteFunc(slices.Clone(h.Classes), func(c api.Class) bool { return c == api.ClassGateway })
	}
}

// offLimits returns what frontends behind NAT must not reach: each host, and the public addresses of other clusters.
// These would take the frontend for its gateway.
func (v *View) offLimits(p Pools) (ranges []model.AddressRange) {
	for h := range scan[model.Host](v.reader, tabHosts, "id", "") {
		for _, address := range h.AllAddresses() {
			ranges = append(ranges, model.AddressRange{First: address, Last: address})
		}
	}
	for _, x := range p.bridgedParts() {
		ranges = append(ranges, model.AddressRange{First: x.name(0), Last: x.name(x.size - 1)})
	}
	return ranges
}

// reconcileOffLimits runs after each command, and renews the assignments if the result of offLimits may have changed.
func (t *tx) reconcileOffLimits() {
	if !slices.ContainsFunc(t.writes, changesOffLimits) {
		return
	}
	if m, err := t.meta(); err == nil && m.Pools.NAT != "" {
		t.touchHosts()
	}
}

func changesOffLimits(w write) bool {
	if _, isMeta := w.row.(*Meta); isMeta {
		return true
	}
	old, hadHost := w.old.(*model.Host)
	h, hasHost := w.row.(*model.Host)
	if hadHost && hasHost {
		return old.Underlay != h.Underlay || !slices.Equal(old.Addresses, h.Addresses)
	}
	return hadHost || hasHost
}
