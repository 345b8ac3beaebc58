package machine

import (
	"net"
	"net/netip"

	"golang.org/x/sys/unix"
)

// LinkMTU returns a function that reads the MTU of the link with an address. The function lists all links only
// when it has lost that one: a full host has thousands.
func LinkMTU(addr netip.Addr) func() int {
	name := ""
	return func() int {
		mtu := mtuOf(name)
		if mtu == 0 {
			name = linkWith(addr)
			mtu = mtuOf(name)
		}
		return mtu
	}
}

// mtuOf returns the MTU of a link, or 0.
func mtuOf(link string) int {
	req, err := unix.NewIfreq(link)
	if err != nil {
		return 0
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	if unix.IoctlIfreq(fd, unix.SIOCGIFMTU, req) != nil {
		return 0
	}
	return int(req.Uint32())
}

// linkWith returns the name of the link that has an address, or "".
func linkWith(addr netip.Addr) string {
	links, _ := net.Interfaces() // without the MTU this host sends no probes
	for _, l := range links {
		addrs, _ := l.Addrs()
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr() == addr {
				return l.Name
			}
		}
	}
	return ""
}
