package fsm

import (
	"fmt"
	"math/bits"
	"net/netip"
	"strings"
)

// idInterval is a run of VLAN IDs or of IPv4 addresses. It includes from, and excludes until.
type idInterval struct{ from, until uint64 }

func intervalOfNetwork(n netip.Prefix) idInterval {
	from := ip4(n.Addr())
	return idInterval{from, from + 1<<(32-n.Bits())}
}

// readInterval reads a range, a single identifier, or a network. The error is ErrInvalid with an api.FieldError.
func (p Pools) readInterval(r PoolRange) (idInterval, error) {
	network, err := netip.ParsePrefix(r.Text)
	isNetwork := err == nil && network.Addr().Is4() && network == network.Masked()
	first, last, isRange := strings.Cut(r.Text, "-")
	if !isRange {
		last = first
	}
	switch r.Kind {
	case LeaseVLAN:
		if p.readVLANs(first+"-"+last) != nil {
			return idInterval{}, wrongPool("vlans", r.Text, "one VLAN or FIRST-LAST within 1-4094, such as 100-199")
		}
		return idInterval{uint64(p.VLANFirst), uint64(p.VLANLast) + 1}, nil
	case LeaseSubnet:
		if !isNetwork || network.Bits() > p.SubnetBits {
			return idInterval{}, wrongPool("subnets", r.Text, fmt.Sprintf("an IPv4 network of /%d or larger, such as %s", p.SubnetBits, p.Subnets))
		}
		return intervalOfNetwork(network), nil
	case LeasePublic:
		if isNetwork {
			return intervalOfNetwork(network), nil
		}
		if withBits, err := netip.ParsePrefix(last); err == nil {
			last = withBits.Addr().String()
		}
		lo, hi, err := Pools{PublicFirst: first, PublicLast: last}.publicSpan()
		if err != nil {
			return idInterval{}, wrongPool("public-pool", r.Text, "one address, FIRST-LAST or a network, such as 192.0.2.10-192.0.2.19 or 192.0.2.0/24")
		}
		return idInterval{ip4(lo), ip4(hi) + 1}, nil
	}
	return idInterval{}, invalid("pool %q", r.Kind)
}

// splitParts returns what some ranges have within an interval, and what they have outside of it.
func (p Pools) splitParts(parts []part, cut idInterval) (inside, outside []PoolRange) {
	for _, x := range parts {
		whole, _ := p.readInterval(x.PoolRange) // a command has checked it
		inside = append(inside, x.rangesOf(idInterval{max(whole.from, cut.from), min(whole.until, cut.until)})...)
		outside = append(outside, x.rangesOf(idInterval{whole.from, min(whole.until, cut.from)})...)
		outside = append(outside, x.rangesOf(idInterval{max(whole.from, cut.until), whole.until})...)
	}
	return inside, outside
}

// rangesOf spells a piece of a range. An empty piece gives none, and subnets may need several networks.
func (x part) rangesOf(piece idInterval) (out []PoolRange) {
	for piece.from < piece.until {
		r, size := x.PoolRange, piece.until-piece.from
		switch x.Kind {
		case LeaseVLAN:
			r.Text = fmt.Sprintf("%d-%d", piece.from, piece.until-1)
		case LeasePublic:
			r.Text = fmt.Sprintf("%s-%s/%d", addr4(piece.from), addr4(piece.until-1), x.network.Bits())
		case LeaseSubnet:
			hostBits := min(bits.TrailingZeros64(piece.from), bits.Len64(size)-1)
			r.Text = netip.PrefixFrom(addr4(piece.from), 32-hostBits).String()
			size = 1 << hostBits
		}
		out = append(out, r)
		piece.from += size
	}
	return out
}
