package netlink

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const portalDialMax = 3 * time.Second

// PortalFaults implements hostops.Connections. It connects only to portals with which no initiator has a working
// connection, because LIO logs each connection without a login. Initiators ping their targets, so a dead one shows.
func (d *Driver) PortalFaults(ctx context.Context, portals []netip.AddrPort) map[netip.AddrPort]error {
	working := d.workingPeers()
	errs := make([]error, len(portals))
	var dials sync.WaitGroup
	for i, portal := range portals {
		if !working[portal] {
			dials.Go(func() { errs[i] = d.dialPortal(ctx, portal) })
		}
	}
	dials.Wait()
	faults := map[netip.AddrPort]error{}
	for i, err := range errs {
		if err != nil {
			faults[portals[i]] = err
		}
	}
	return faults
}

// workingPeers returns the other ends of the TCP connections that are established and do not retransmit.
func (d *Driver) workingPeers() map[netip.AddrPort]bool {
	peers := map[netip.AddrPort]bool{}
	err := inNetns(d.cfg.Netns, func(*nl.Handle) error {
		v4, err4 := nl.SocketDiagTCP(unix.AF_INET)
		v6, err6 := nl.SocketDiagTCP(unix.AF_INET6)
		for _, s := range append(v4, v6...) {
			addr, _ := netip.AddrFromSlice(s.ID.Destination)
			if s.State == nl.TCP_ESTABLISHED && s.Retrans == 0 {
				peers[netip.AddrPortFrom(addr.Unmap(), s.ID.DestinationPort)] = true
			}
		}
		return errors.Join(err4, err6)
	})
	if err != nil {
		d.log.Debug("cannot list TCP connections", "err", err)
	}
	return peers
}

func (d *Driver) dialPortal(ctx context.Context, portal netip.AddrPort) error {
	return inNetns(d.cfg.Netns, func(*nl.Handle) error {
		dialer := net.Dialer{Timeout: portalDialMax}
		conn, err := dialer.DialContext(ctx, "tcp", portal.String())
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
