package limit

import "net/netip"

// Network returns the key under which an address is limited. For IPv6 it is the /64, because one
// machine can use all addresses of it.
func Network(address string) string {
	a, err := netip.ParseAddr(address)
	if err != nil || a.Is4() {
		return address
	}
	return netip.PrefixFrom(a.WithZone(""), 64).Masked().String()
}
