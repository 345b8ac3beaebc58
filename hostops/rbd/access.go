package rbd

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"vcn/hostops"
)

// monitorsLast is how long the list of monitors that Ceph has given serves for further disks.
const monitorsLast = time.Minute

// Access is how the nodes of a host use a pool. It is safe for concurrent use.
//
// Ceph knows a client by the address that its first monitor has seen, and a client may begin with any monitor of that
// Ceph, also one that Client.Monitors lacks. A bar names one address, so all routes to monitors must have that source.
type Access struct {
	client Client
	addr   netip.Addr

	mu       sync.Mutex
	monitors []netip.AddrPort // as Ceph has listed them
	listed   time.Time
}

var _ hostops.SharedStore = (*Access)(nil)

// NewAccess takes the source of the route to the first monitor for the host's address. It sends nothing.
func NewAccess(c Client) (*Access, error) {
	addr, err := sourceTowards(c.Monitors[0])
	if err != nil {
		return nil, fmt.Errorf("find the route to Ceph: %w", err)
	}
	return &Access{client: c, addr: addr}, nil
}

func sourceTowards(monitor netip.AddrPort) (netip.Addr, error) {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(monitor))
	if err != nil {
		return netip.Addr{}, err
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), nil
}

// Addr returns the address by which this host is barred.
func (a *Access) Addr() netip.Addr { return a.addr }

// Disk is hostops.SharedStore.
func (a *Access) Disk(volume string, generation uint64, user, secret string) hostops.Disk {
	return a.client.Disk(volume, generation, user, secret)
}

// clientFor returns a client with vcn's key, or with that of a disk on a host that lacks it.
func (a *Access) clientFor(disk hostops.Disk) Client {
	c := a.client
	if !c.HasKey() {
		c.User, c.Keyring, c.key = disk.RBD.User, os.DevNull, disk.RBD.Key
	}
	return c
}

// Barred is hostops.SharedStore. The key of any disk may read the blocklist.
func (a *Access) Barred(ctx context.Context, disk hostops.Disk) (bool, error) {
	barred, err := a.clientFor(disk).barred(ctx)
	return slices.Contains(barred, a.addr), err
}

// CheckFence is hostops.SharedStore. The key of any disk may list the monitors.
func (a *Access) CheckFence(ctx context.Context, disk hostops.Disk) error {
	a.mu.Lock()
	stale := time.Since(a.listed) > monitorsLast
	a.mu.Unlock()
	if stale {
		if err := a.listMonitors(ctx, a.clientFor(disk)); err != nil {
			return err
		}
	}
	return a.CheckRoutes()
}

// CheckFenceAhead is CheckFence without a disk. A host without vcn's key checks the monitors that it knows.
func (a *Access) CheckFenceAhead(ctx context.Context) error {
	if a.client.HasKey() {
		if err := a.listMonitors(ctx, a.client); err != nil {
			return err
		}
	}
	return a.CheckRoutes()
}

func (a *Access) listMonitors(ctx context.Context, c Client) error {
	var monmap struct {
		Mons []struct {
			Public struct {
				Addrvec []struct {
					Addr netip.AddrPort `json:"addr"`
				}
			} `json:"public_addrs"`
		}
	}
	if err := c.read(ctx, &monmap, "ceph", "mon", "dump"); err != nil {
		return fmt.Errorf("list the monitors of Ceph: %w", err)
	}
	var monitors []netip.AddrPort
	for _, mon := range monmap.Mons {
		for _, at := range mon.Public.Addrvec {
			monitors = append(monitors, at.Addr)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.monitors, a.listed = monitors, time.Now()
	return nil
}

// CheckRoutes returns an error if the route to a known monitor has another source than Addr. It sends nothing.
func (a *Access) CheckRoutes() error {
	a.mu.Lock()
	monitors := slices.Concat(a.client.Monitors, a.monitors)
	a.mu.Unlock()
	for _, monitor := range monitors {
		// No client begins with a monitor that has no route.
		if source, err := sourceTowards(monitor); err == nil && source != a.addr {
			return fmt.Errorf("the route to Ceph's monitor %s has the source %s, and a fence would bar only %s", monitor.Addr(), source, a.addr)
		}
	}
	return nil
}
