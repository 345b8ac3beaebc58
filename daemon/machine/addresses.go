package machine

import (
	"slices"
	"sync"

	"vcn/hostops/netlink"
)

// addressesMax bounds the addresses in a host's record.
const addressesMax = 64

// addressList has the addresses of this host, as they were last read.
type addressList struct {
	mu   sync.Mutex
	last []string
}

// read returns the host's addresses, sorted. If they cannot be read it returns the former ones, so that they stay off
// limits for frontends behind NAT.
func (l *addressList) read() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all, err := netlink.Addresses()
	if err != nil {
		return l.last
	}
	l.last = nil
	for _, a := range all[:min(len(all), addressesMax)] {
		l.last = append(l.last, a.Prefix.Addr().String())
	}
	slices.Sort(l.last)
	return l.last
}
