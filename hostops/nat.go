package hostops

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
)

// NATBridge is the bridge of the frontends behind NAT. Guards.Bind makes it on each gateway that has such a frontend.
const NATBridge = Mark + "nat"

// NAT describes the network of a frontend whose gateway is its router. The frontend can connect to the outside, and
// only the gateway can connect to it, at port 22.
type NAT struct {
	// Router is the gateway's address on NATBridge, with the length of that network's prefix.
	Router netip.Prefix
	// OffLimits has addresses that the frontend must not reach. The gateway adds its own addresses, the network between
	// hosts, and all other networks that do not lead outside.
	OffLimits []AddressRange
	// Resolvers may be asked at port 53, also if they are off limits.
	Resolvers []netip.Addr
}

func (n NAT) check(frontend netip.Addr) error {
	if !n.Router.Addr().Is4() || !n.Router.Contains(frontend) {
		return fmt.Errorf("%w: router %s: want an address in the network of %s", ErrInvalid, n.Router, frontend)
	}
	for _, r := range n.OffLimits {
		if !r.First.Is4() || !r.Last.Is4() || r.Last.Less(r.First) {
			return fmt.Errorf("%w: range %s-%s: want two IPv4 addresses in order", ErrInvalid, r.First, r.Last)
		}
	}
	return nil
}

// AddressRange is a range of IPv4 addresses, with both ends.
type AddressRange struct{ First, Last netip.Addr }

// RangeOf returns all addresses of an IPv4 network.
func RangeOf(network netip.Prefix) AddressRange {
	first := network.Masked().Addr()
	last := binary.BigEndian.Uint32(first.AsSlice()) | (1<<(32-network.Bits()) - 1)
	return AddressRange{first, netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, last)))}
}

// Contains reports whether the range has an address.
func (r AddressRange) Contains(a netip.Addr) bool { return !a.Less(r.First) && !r.Last.Less(a) }

// MergeRanges returns the fewest ranges that have the same addresses, in order.
func MergeRanges(ranges []AddressRange) (merged []AddressRange) {
	for _, r := range slices.SortedFunc(slices.Values(ranges), func(a, b AddressRange) int { return a.First.Compare(b.First) }) {
		n := len(merged) - 1
		switch {
		case n < 0 || merged[n].Last.Less(r.First.Prev()):
			merged = append(merged, r)
		case merged[n].Last.Less(r.Last):
			merged[n].Last = r.Last
		}
	}
	return merged
}
