package fake

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"vcn/hostops"
)

// Fabric is the storage network between fake hosts: a guest's iSCSI disk is
// checked against the exports of all hosts in it, and a guest whose session is
// cut stops on an I/O error, as a real one does. A nil Fabric is no network:
// every disk is taken as reachable.
type Fabric struct {
	mu      sync.Mutex
	hosts   []*Host
	runs    map[string]int // of each node
	stale   []string
	portals map[netip.AddrPort]*Host
}

// NewFabric makes an empty storage network.
func NewFabric() *Fabric { return &Fabric{runs: map[string]int{}, portals: map[netip.AddrPort]*Host{}} }

// Listen says that a host is behind a portal. A portal that nobody has named leads to all hosts.
func (f *Fabric) Listen(portal netip.AddrPort, h *Host) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.portals[portal] = h
}

func (f *Fabric) at(portal netip.AddrPort) *Host {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.portals[portal]
}

func (f *Fabric) behind(portal netip.AddrPort) []*Host {
	if h := f.at(portal); h != nil {
		return []*Host{h}
	}
	return f.all()
}

func (f *Fabric) join(h *Host) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts = append(f.hosts, h)
}

func (f *Fabric) leave(h *Host) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts = slices.DeleteFunc(f.hosts, func(o *Host) bool { return o == h })
}

func (f *Fabric) all() []*Host {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.hosts)
}

func (f *Fabric) login(d hostops.ISCSIDisk) error {
	for _, h := range f.behind(d.Portal) {
		if found, err := h.login(d); found {
			return err
		}
	}
	return fmt.Errorf("log in to %s at %s: no such target", d.IQN, d.Portal)
}

func (f *Fabric) logout(s hostops.DomainSpec) {
	for _, d := range s.Disks() {
		if d.ISCSI == nil {
			continue
		}
		for _, h := range f.behind(d.ISCSI.Portal) {
			h.logout(*d.ISCSI)
		}
	}
}

// cutSessions pauses the guests behind sessions that were ended by a target.
func (f *Fabric) cutSessions(target *Host, iqn string, cut []hostops.Session) {
	for _, s := range cut {
		for _, h := range f.all() {
			h.loseDisk(func(d *hostops.ISCSIDisk) bool {
				return d.IQN == iqn && d.Initiator == s.Initiator && slices.Contains(f.behind(d.Portal), target)
			})
		}
	}
}

// settle pauses every guest whose disk nobody serves to it any more.
func (f *Fabric) settle() {
	for _, h := range f.all() {
		for _, disk := range h.disks() {
			if !slices.ContainsFunc(f.behind(disk.Portal), func(o *Host) bool { return o.serves(disk) }) {
				h.loseDisk(func(d *hostops.ISCSIDisk) bool { return *d == disk })
			}
		}
	}
}

func (h *Host) serves(d hostops.ISCSIDisk) bool {
	if h.cfg.Shared {
		return h.admits(d)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.exports[strings.TrimPrefix(d.IQN, hostops.TargetIQN(""))] != nil
}

func (h *Host) disks() (out []hostops.ISCSIDisk) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, d := range h.domains {
		for _, disk := range d.spec.Disks() {
			if disk.ISCSI != nil && d.seen.State == hostops.DomainRunning {
				out = append(out, *disk.ISCSI)
			}
		}
	}
	return out
}

func (h *Host) loseDisk(is func(*hostops.ISCSIDisk) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, d := range h.domains {
		at := slices.IndexFunc(d.spec.Disks(), func(disk hostops.Disk) bool { return disk.ISCSI != nil && is(disk.ISCSI) })
		if at < 0 || d.seen.State != hostops.DomainRunning {
			continue
		}
		d.block(at)
		h.changed()
	}
}
