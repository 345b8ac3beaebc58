package fsm

import (
	"net/netip"
	"slices"
	"strings"

	"vcn/api/event"
	"vcn/fsm/model"
)

// PoolGatewaySet changes the router of the public network that Gateway is in. Frontends take it when their hosts next start them.
type PoolGatewaySet struct {
	Gateway string
	By      string
}

var _ = register[PoolGatewaySet](TypePoolGatewaySet)

func (c PoolGatewaySet) apply(t *tx) error {
	network, changed, err := t.setGateway(c.Gateway)
	if !changed {
		return err
	}
	t.emit("", "", event.PoolGatewayChanged{Network: network.String(), Gateway: c.Gateway, By: actorOf(c.By)})
	for _, l := range all(scan[model.Lease](t.reader, tabLeases, "id", key(LeasePublic))) {
		address, _ := netip.ParseAddr(l.Value)
		r, err := t.reservation(l.Reservation)
		if err == nil && r.Running() && network.Contains(address) {
			t.emit(r.ID, "", event.GatewayNeedsRestart{Cluster: r.Name, Node: l.Node, Gateway: c.Gateway})
		}
	}
	return nil
}

// setGateway gives a gateway to all ranges of its network.
func (t *tx) setGateway(gateway string) (network netip.Prefix, changed bool, err error) {
	old, err := t.meta()
	if err != nil {
		return network, false, err
	}
	parts, err := old.Pools.partsBehind(gateway)
	if err != nil {
		return network, false, err
	}
	m := *old
	p := &m.Pools
	p.Added, p.Retiring = slices.Clone(p.Added), slices.Clone(p.Retiring)
	for _, x := range parts {
		if _, err := p.readRange(PoolRange{Kind: x.Kind, Text: x.Text, Gateway: gateway}); err != nil {
			return network, false, err
		}
		changed = changed || x.Gateway != gateway
		if i := slices.Index(p.Added, x.PoolRange); i >= 0 {
			p.Added[i].Gateway = gateway
		} else if i := slices.Index(p.Retiring, x.PoolRange); i >= 0 {
			p.Retiring[i].Gateway = gateway
		} else {
			p.PublicGateway = gateway
		}
	}
	if changed {
		t.put(tabMeta, &m)
		t.touchHosts()
	}
	return parts[0].network, changed, nil
}

// partsBehind returns the ranges of the public network that a gateway is in, or an error if there is none.
func (p Pools) partsBehind(gateway string) (parts []part, err error) {
	address, _ := netip.ParseAddr(gateway) // no network contains an invalid one
	var networks []string
	for _, x := range p.knownParts(LeasePublic) {
		networks = append(networks, x.network.String())
		if x.network.Contains(address) {
			parts = append(parts, x)
		}
	}
	if len(parts) == 0 {
		slices.Sort(networks)
		return nil, wrongPool("public-gateway", gateway, "an address in "+strings.Join(slices.Compact(networks), " or "))
	}
	return parts, nil
}
