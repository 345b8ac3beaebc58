package fsm

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// PoolRange is a part of a pool, written as for "vcnd init".
type PoolRange struct {
	Kind    string // LeaseVLAN, LeaseSubnet or LeasePublic
	Text    string // FIRST-LAST, a CIDR, or FIRST-LAST/BITS
	Gateway string `json:",omitempty"` // of the network of public addresses
}

const (
	publicBitsMin  = 8
	publicBitsMax  = 30
	subnetsBitsMin = 8
	subnetBitsMax  = 28
)

// PoolKinds are the pools of which each cluster needs one identifier.
var PoolKinds = []string{LeaseVLAN, LeaseSubnet, LeasePublic}

// PoolNames has what people call the identifiers of each pool.
var PoolNames = map[string]string{LeaseVLAN: "VLANs", LeaseSubnet: "private subnets", LeasePublic: "public addresses"}

// poolFields has the flag that names a range of each pool.
var poolFields = map[string]string{LeaseVLAN: "vlans", LeaseSubnet: "subnets", LeasePublic: "public-pool"}

// With returns the pools with one range in place of all ranges of its kind, and without added ones.
// The error is ErrInvalid with an api.FieldError if the text is wrong. Check tells the rest.
func (p Pools) With(r PoolRange) (Pools, error) {
	p.Added = nil
	switch r.Kind {
	case LeaseVLAN:
		return p, p.readVLANs(r.Text)
	case LeaseSubnet:
		return p, p.readSubnets(r.Text)
	case LeasePublic:
		p.PublicGateway = r.Gateway
		return p, p.readPublic(r.Text)
	}
	return p, invalid("pool %q", r.Kind)
}

func (p *Pools) readVLANs(text string) error {
	first, last, _ := strings.Cut(text, "-")
	var ok1, ok2 bool
	p.VLANFirst, ok1 = wholeNumber(first)
	p.VLANLast, ok2 = wholeNumber(last)
	if !ok1 || !ok2 || p.VLANFirst < 1 || p.VLANLast > 4094 || p.VLANFirst > p.VLANLast {
		return wrongPool("vlans", text, "FIRST-LAST within 1-4094, such as 100-1099")
	}
	return nil
}

func (p *Pools) readSubnets(text string) error {
	all, err := netip.ParsePrefix(text)
	if err != nil || !all.Addr().Is4() || all != all.Masked() || !all.Addr().IsGlobalUnicast() ||
		all.Bits() < subnetsBitsMin || all.Bits() > subnetBitsMax {
		return wrongPool("subnets", text, fmt.Sprintf("an IPv4 network of /%d to /%d, such as 10.64.0.0/10", subnetsBitsMin, subnetBitsMax))
	}
	if p.SubnetBits < all.Bits() || p.SubnetBits > subnetBitsMax {
		return wrongPool("subnet-bits", strconv.Itoa(p.SubnetBits), fmt.Sprintf("%d-%d, because they are cut from %s (--subnets)", all.Bits(), subnetBitsMax, all))
	}
	p.Subnets = text
	return nil
}

func (p *Pools) readPublic(text string) error {
	span, length, _ := strings.Cut(text, "/")
	first, last, _ := strings.Cut(span, "-")
	a, err1 := netip.ParseAddr(first)
	b, err2 := netip.ParseAddr(last)
	bits, ok := wholeNumber(length)
	if err1 != nil || err2 != nil || !ok || !a.Is4() || !b.Is4() || !a.IsGlobalUnicast() || !b.IsGlobalUnicast() || b.Less(a) {
		return wrongPool("public-pool", text, "FIRST-LAST/BITS within one IPv4 network, such as 192.0.2.10-192.0.2.99/24")
	}
	if bits < publicBitsMin || bits > publicBitsMax {
		return wrongPool("public-pool", text, fmt.Sprintf("/%d to /%d at its end, the length of the public network's prefix", publicBitsMin, publicBitsMax))
	}
	p.PublicFirst, p.PublicLast, p.PublicBits = a.String(), b.String(), bits
	return nil
}

// wholeNumber reads digits and nothing else: no sign, no space, no rest.
func wholeNumber(s string) (int, bool) {
	n, err := strconv.ParseUint(s, 10, 16)
	return int(n), err == nil
}

// part is one range of a pool, read.
type part struct {
	PoolRange
	pool
	network netip.Prefix // that subnets are cut from, or that public addresses are in
}

// firstPart returns the range of a kind that the fields of p name.
func (p Pools) firstPart(kind string) (out part, err error) {
	out.Kind = kind
	switch kind {
	case LeaseVLAN:
		out.Text, out.pool = fmt.Sprintf("%d-%d", p.VLANFirst, p.VLANLast), p.vlans()
	case LeaseSubnet:
		out.Text = p.Subnets
		if out.pool, err = p.subnets(); err == nil {
			out.network, err = netip.ParsePrefix(p.Subnets)
		}
	case LeasePublic:
		out.Text, out.Gateway = p.publicText(), p.PublicGateway
		if out.pool, err = p.publics(); err == nil {
			out.network, err = p.checkPublic()
		}
	}
	return out, err
}

// parts returns the ranges of one pool: the first, and then the added ones.
func (p Pools) parts(kind string) []part {
	one, err := p.firstPart(kind)
	if err != nil {
		return nil // there are no pools before the first command
	}
	return p.appendParts([]part{one}, kind, p.Added)
}

// retiringParts returns the retiring ranges of one pool.
func (p Pools) retiringParts(kind string) []part { return p.appendParts(nil, kind, p.Retiring) }

// knownParts returns the ranges of one pool, and then its retiring ones.
func (p Pools) knownParts(kind string) []part { return p.appendParts(p.parts(kind), kind, p.Retiring) }

// publicPart returns the range that has a public address. It may be a retiring one.
func (p Pools) publicPart(address string) (part, bool) {
	for _, x := range p.knownParts(LeasePublic) {
		if x.has(address) {
			return x, true
		}
	}
	return part{}, false
}

// appendParts reads the ranges of one kind.
func (p Pools) appendParts(out []part, kind string, ranges []PoolRange) []part {
	for _, r := range ranges {
		if r.Kind != kind {
			continue
		}
		// A command has checked the range.
		alone, _ := p.With(r)
		one, _ := alone.firstPart(kind)
		out = append(out, one)
	}
	return out
}

// joined returns one pool of all ranges of a kind, numbered in their order.
func (p Pools) joined(kind string) pool {
	parts := p.parts(kind)
	out := pool{kind: kind}
	for _, x := range parts {
		out.size += x.size
	}
	out.name = func(n uint64) string {
		i := 0
		for ; n >= parts[i].size; i++ {
			n -= parts[i].size
		}
		return parts[i].name(n)
	}
	out.number = func(s string) (before uint64, ok bool) {
		for _, x := range parts {
			if n, ok := x.number(s); ok {
				return before + n, true
			}
			before += x.size
		}
		return 0, false
	}
	return out
}

// poolSet is every pool that identifiers are taken from.
type poolSet struct{ vlans, subnets, publics, macs pool }

func (p Pools) all() (poolSet, error) {
	macs, err := p.macs()
	return poolSet{p.joined(LeaseVLAN), p.joined(LeaseSubnet), p.joined(LeasePublic), macs}, err
}

// publicNetwork returns the prefix length and the gateway that go with a public address.
func (p Pools) publicNetwork(address string) (bits int, gateway string) {
	if len(p.Added)+len(p.Retiring) > 0 {
		if x, ok := p.publicPart(address); ok {
			return x.network.Bits(), x.Gateway
		}
	}
	return p.PublicBits, p.PublicGateway
}

// Networks returns the networks that private subnets are cut from, and the public ones.
func (p Pools) Networks() (out []netip.Prefix) {
	for _, x := range slices.Concat(p.knownParts(LeaseSubnet), p.knownParts(LeasePublic)) {
		out = append(out, x.network)
	}
	return out
}

func (p Pools) size(kind string) (n int) {
	for _, x := range p.parts(kind) {
		n += int(x.size)
	}
	return n
}

// Clusters is how many clusters may exist at once: each has a VLAN, a subnet and
// a public address. Zero if the pools are wrong.
func (p Pools) Clusters() int {
	return min(p.size(LeaseVLAN), p.size(LeaseSubnet), p.size(LeasePublic))
}

// Scarcest names the identifiers of the smallest pools, which bound the clusters.
func (p Pools) Scarcest() string {
	var names []string
	least := p.Clusters()
	for _, kind := range PoolKinds {
		if p.size(kind) == least {
			names = append(names, PoolNames[kind])
		}
	}
	return strings.Join(names, " and ")
}

// PoolUse says how much of one pool of identifiers is taken.
type PoolUse struct {
	Kind       string // one of PoolKinds
	Size, Free int
	Ranges     []PoolRange
	Retiring   []RetiringRange
}

// RetiringRange is a retired range that is not free yet.
type RetiringRange struct {
	PoolRange
	Holders []string // PROJECT/NAME, one for each identifier
}

// PoolUses returns how full the pools are of which each cluster needs one identifier.
func (v *View) PoolUses() (out []PoolUse) {
	m, ok := v.Meta()
	if !ok {
		return nil
	}
	held := map[string]int{LeasePublic: len(v.RestingAddresses())}
	for l := range scan[model.Lease](v.reader, tabLeases, "id", "") {
		held[l.Kind]++
	}
	for _, kind := range PoolKinds {
		use := PoolUse{Kind: kind, Size: m.Pools.size(kind)}
		for _, x := range m.Pools.retiringParts(kind) {
			holders := v.holdersOf(x)
			use.Retiring = append(use.Retiring, RetiringRange{x.PoolRange, holders})
			held[kind] -= len(holders)
		}
		use.Free = max(use.Size-held[kind], 0)
		for _, x := range m.Pools.parts(kind) {
			use.Ranges = append(use.Ranges, x.PoolRange)
		}
		out = append(out, use)
	}
	return out
}

// FreeVLANs returns the VLANs of the pool that no cluster holds.
func (v *View) FreeVLANs() (out []int) {
	m, _ := v.Meta()
	all := m.Pools.joined(LeaseVLAN)
	for n := range all.size {
		if _, held := first[model.Lease](v.reader, tabLeases, "id", key(LeaseVLAN, all.name(n))); !held {
			vlan, _ := wholeNumber(all.name(n))
			out = append(out, vlan)
		}
	}
	return out
}

// ClustersBooked returns the most clusters that are booked for one instant, from now on.
func (v *View) ClustersBooked() int { return v.clustersBooked(v.Clock()) }

func (r reader) clustersBooked(from time.Time) int {
	line := r.line(Identifiers)
	return int(line.Peak(from.UnixNano(), Forever.UnixNano())[calendar.Units])
}
