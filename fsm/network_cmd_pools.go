package fsm

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"vcn/api/event"
	"vcn/fsm/model"
)

// PoolsChange adds ranges to the pools of identifiers, or takes added ones back: all of them, or none.
// A range that is as it shall be is left alone, so the command may be repeated.
type PoolsChange struct {
	Ranges []PoolRange
	Remove bool
	By     string
}

// poolRangesMax bounds the added ranges of all pools.
const poolRangesMax = 100

var _ = register[PoolsChange](TypePoolsChange)

func (c PoolsChange) apply(t *tx) error {
	old, err := t.meta()
	if err != nil {
		return err
	}
	m, change := *old, t.addRange
	if c.Remove {
		change = t.removeRange
	}
	for _, r := range c.Ranges {
		had := len(m.Pools.Added)
		if m.Pools.Added, err = change(m.Pools, r); err != nil {
			return err
		}
		if len(m.Pools.Added) > had {
			m.Pools.stopRetiring(m.Pools.Added[had])
		}
		if len(m.Pools.Added) != had {
			t.emit("", "", c.event(r))
		}
	}
	if booked := t.clustersBooked(t.now); c.Remove && booked > m.Pools.Clusters() {
		return tooFewLeft(booked, m.Pools.Clusters(), m.Pools.Scarcest())
	}
	t.put(tabMeta, &m)
	t.state.HostsIndex = t.index // the pools are a host to the waitlist
	return nil
}

func (c PoolsChange) event(r PoolRange) event.Event {
	if c.Remove {
		return event.PoolRangeRemoved{Pool: event.PoolKind(r.Kind), Range: clip(r.Text), By: actorOf(c.By)}
	}
	return event.PoolRangeAdded{Pool: event.PoolKind(r.Kind), Range: clip(r.Text), By: actorOf(c.By)}
}

func tooFewLeft(booked, left int, what string) error {
	return fmt.Errorf("%d clusters are booked for one time, and %d %s would be left: %w", booked, left, what, ErrState)
}

// readRange returns a range in its usual spelling.
func (p Pools) readRange(r PoolRange) (part, error) {
	if all, err := netip.ParsePrefix(r.Text); err == nil && r.Kind == LeaseSubnet && all.Bits() > p.SubnetBits {
		return part{}, wrongPool("subnets", r.Text, fmt.Sprintf("a network of /%d or larger, because each cluster gets a /%d", p.SubnetBits, p.SubnetBits))
	}
	alone, err := p.With(r)
	if err != nil {
		return part{}, err
	}
	x, err := alone.firstPart(r.Kind)
	if err == nil && r.Kind == LeasePublic {
		err = cmp.Or(p.checkBesideNAT(x), alone.checkGateway(x.network))
	}
	return x, err
}

// addRange returns the added ranges with one more.
func (t *tx) addRange(p Pools, r PoolRange) ([]PoolRange, error) {
	x, err := p.readRange(r)
	if err != nil {
		return nil, err
	}
	others := slices.Concat(p.parts(LeaseVLAN), p.parts(LeaseSubnet), p.parts(LeasePublic))
	retiring := slices.Concat(p.retiringParts(LeaseSubnet), p.retiringParts(LeasePublic))
	known := slices.Concat(others, retiring)
	if i := slices.IndexFunc(known, func(o part) bool { return o.Kind == x.Kind && o.network == x.network }); i >= 0 && x.Gateway == "" {
		x.Gateway = known[i].Gateway
	}
	if slices.ContainsFunc(others, func(o part) bool { return o.PoolRange == x.PoolRange }) {
		return p.Added, nil
	}
	for _, o := range others {
		if err := x.clash(o); err != nil {
			return nil, err
		}
	}
	for _, o := range retiring { // they may come back, in the networks that their holders know
		if x.Kind == LeaseSubnet && o.Kind == LeaseSubnet {
			continue
		}
		if err := x.networkClash(o); err != nil {
			return nil, err
		}
	}
	if err := t.checkPublicBridges(p, x); err != nil {
		return nil, err
	}
	if x.Kind == LeasePublic && x.Gateway == "" && p.PublicGateway != "" {
		return nil, wrongPool("public-gateway", "", fmt.Sprintf("the gateway of %s, which is a new network", x.network))
	}
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		for _, at := range append([]string{h.Internal, h.API, h.Storage, h.Underlay}, h.Addresses...) {
			if address, _, _ := strings.Cut(at, ":"); x.Kind == LeasePublic && x.has(address) {
				return nil, x.wrong("addresses that no machine has: %s is that of host %s", address, h.Name)
			}
		}
	}
	if len(p.Added) >= poolRangesMax {
		return nil, x.wrong("fewer ranges: %d were added, and that is the most", poolRangesMax)
	}
	return append(slices.Clone(p.Added), x.PoolRange), nil
}

func (x part) wrong(format string, args ...any) error {
	return wrongPool(poolFields[x.Kind], x.Text, fmt.Sprintf(format, args...))
}

// clash returns an error if a new range cannot be beside another one.
func (x part) clash(o part) error {
	if x.overlaps(o) {
		return x.wrong("a range that does not overlap %s, which is in the pool", o.Text)
	}
	return x.networkClash(o)
}

func (x part) overlaps(o part) bool {
	return x.Kind == o.Kind && (x.has(o.name(0)) || o.has(x.name(0)))
}

// networkClash returns an error if the network of a new range cannot be beside that of another one.
func (x part) networkClash(o part) error {
	public := x.Kind == LeasePublic && o.Kind == LeasePublic
	switch {
	case !x.network.Overlaps(o.network):
	case !public:
		// A frontend is in a private and a public network, and must tell them apart.
		return x.wrong("a network that does not overlap that of the %s, %s", PoolNames[o.Kind], o.network)
	case x.network != o.network:
		return x.wrong("/%d at its end: %s is the network of the addresses %s", o.network.Bits(), o.network, o.Text)
	case x.Gateway != o.Gateway:
		return wrongPool("public-gateway", x.Gateway, fmt.Sprintf("no value: the gateway of %s is known, as %q", o.network, o.Gateway))
	case x.has(o.Gateway):
		return x.wrong("addresses without the gateway %s", o.Gateway)
	}
	return nil
}

// removeRange returns the added ranges without one of which nothing is leased.
func (t *tx) removeRange(p Pools, r PoolRange) ([]PoolRange, error) {
	x, err := p.readRange(r)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(p.Added, func(o PoolRange) bool { return o.Kind == x.Kind && o.Text == x.Text })
	if i < 0 {
		if slices.ContainsFunc(p.knownParts(x.Kind), x.overlaps) {
			return nil, x.wrong("a whole range that was added; any other goes by vcnctl pool retire, as soon as it is free")
		}
		return p.Added, nil
	}
	for l := range scan[model.Lease](t.reader, tabLeases, "id", key(x.Kind)) {
		if holder, err := t.reservation(l.Reservation); err == nil && x.has(l.Value) {
			return nil, fmt.Errorf("%s is leased to %s/%s: %w", l.Value, holder.Project, holder.Name, ErrState)
		}
	}
	for a := range scan[model.Address](t.reader, tabAddresses, "id", "") {
		if a.Promised() && x.has(a.Value) {
			return nil, fmt.Errorf("%s is promised to %s/%s: %w", a.Value, a.Project, a.Name, ErrState)
		}
	}
	if len(p.Added) == 1 {
		return nil, nil
	}
	return slices.Delete(slices.Clone(p.Added), i, i+1), nil
}
