package daemon

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"vcn/cluster"
	"vcn/fsm"
	"vcn/internal/vitals"
)

// unreportedAfter is how long reports may fail while a host leads. One try takes up to ten seconds.
const unreportedAfter = 30 * time.Second

// reportWatch knows since when this host's reports fail although a host leads.
type reportWatch struct {
	mu    sync.Mutex
	since time.Time
}

// note takes the outcome of a report, and returns what to tell the others; "" for nothing.
func (w *reportWatch) note(err error, led bool, now time.Time) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err == nil || !led: // the want of a leader is a finding of its own
		w.since = time.Time{}
	case w.since.IsZero():
		w.since = now
	case now.Sub(w.since) < unreportedAfter:
	case errors.Is(err, context.DeadlineExceeded): // its text differs with each try
		return "the host that leads does not confirm them"
	default:
		return err.Error()
	}
	return ""
}

// Report hands the host's account to the leader, and gossips a failure that lasts.
func (s agentSource) Report(ctx context.Context, r fsm.HostReport) error {
	err := s.Client.Report(ctx, r)
	_, _, led := s.node.Leader()
	why := s.reports.note(err, led, time.Now())
	s.node.SetVitals(func(v *vitals.Vitals) { v.Unreported = why })
	return err
}

// linkMTU returns a function for cluster.Config.MTU. It lists the links only when it has lost the one with the
// address: a full host has thousands.
func linkMTU(c cluster.Config) func() int {
	name := ""
	return func() int {
		mtu := mtuOf(name)
		if mtu == 0 {
			name = linkWith(c.GossipBind.Addr())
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
