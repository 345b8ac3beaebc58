package libvirt

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
)

// found is one domain of ours as libvirt shows it.
type found struct {
	dom     golibvirt.Domain
	seen    hostops.Domain
	active  bool   // a process exists
	noAgent bool   // it is active, and has hostops.DomainSpec.ReadyPort
	serial  string // path of the serial port's pseudo-terminal, while active
	// disks are those of the process, while active.
	disks    []libvirtxml.DomainDisk
	cpu      *libvirtxml.DomainCPU
	ioThread bool
	footprint
	// Only under Xen: the path of its console's log, and its bytes of memory.
	log    string
	memory int64
}

// find looks for a node's domain: nil if there is none, ErrForeign if its name
// or UUID belongs to somebody else.
func (c *conn) find(reservation, node string) (*found, error) {
	dom, err := c.DomainLookupByUUID(golibvirt.UUID(domainUUID(reservation, node)))
	if is(err, golibvirt.ErrNoDomain) {
		dom, err = c.DomainLookupByName(domainName(reservation, node))
	}
	if is(err, golibvirt.ErrNoDomain) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("look up: %w", err)
	}
	have, err := c.observe(dom)
	if err != nil {
		return nil, err
	}
	if have != nil && (have.seen.Reservation != reservation || have.seen.Node != node) {
		have = nil
	}
	if have == nil {
		return nil, fmt.Errorf("domain %s: %w", dom.Name, hostops.ErrForeign)
	}
	return have, nil
}

// observe reads one domain; nil without an error means that it is not ours, but
// nobody's of us or of another cluster of hosts.
func (c *conn) observe(dom golibvirt.Domain) (*found, error) {
	state, reason, err := c.DomainGetState(dom, 0)
	if err != nil {
		return nil, fmt.Errorf("read state of %s: %w", dom.Name, err)
	}
	text, err := c.DomainGetXMLDesc(dom, 0)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dom.Name, err)
	}
	var x libvirtxml.Domain
	if err := x.Unmarshal(text); err != nil {
		return nil, fmt.Errorf("read %s: %w", dom.Name, err)
	}
	if x.Metadata == nil {
		return nil, nil
	}
	m, ours, err := parseMeta(x.Metadata.XML)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dom.Name, err)
	}
	if !ours || m.Cluster != c.cluster {
		return nil, nil
	}
	f := &found{dom: dom, ioThread: x.IOThreads > 0, footprint: footprintOf(&x, m)}
	f.seen = hostops.Domain{Reservation: m.Reservation, Node: m.Node, Generation: m.Generation}
	f.seen.State, f.seen.Detail, f.active = readState(golibvirt.DomainState(state), reason)
	f.seen.Starting = f.seen.State == hostops.DomainPaused && golibvirt.DomainPausedReason(reason) == golibvirt.DomainPausedStartingUp
	f.seen.Blocked = f.seen.State == hostops.DomainPaused && golibvirt.DomainPausedReason(reason) == golibvirt.DomainPausedIoerror
	f.seen.Sent = f.seen.State == hostops.DomainPaused && golibvirt.DomainPausedReason(reason) == golibvirt.DomainPausedMigration
	f.seen.Held = f.seen.State == hostops.DomainPaused && golibvirt.DomainPausedReason(reason) == golibvirt.DomainPausedUser
	if f.active {
		open, agent := channelOpen(&x)
		f.seen.Ready, f.noAgent = f.seen.State == hostops.DomainRunning && open, !agent
		f.seen.Started = m.started()
		f.cpu, f.seen.CPU = x.CPU, guestCPU(&x, m)
		f.serial = serialOf(&x)
		if x.Devices != nil {
			f.disks, f.seen.Data, f.seen.Limits = x.Devices.Disks, dataOf(x.Devices.Disks), limitsOf(x.Devices.Disks)
			f.seen.Targets = targetsOf(f.disks)
			f.seen.Taps = tapsOf(x.Devices.Interfaces)
		}
		if c.xen {
			if err := observeXen(f, &x, m); err != nil {
				return nil, err
			}
		}
	}
	return f, nil
}

// readState translates libvirt's pair of numbers.
func readState(state golibvirt.DomainState, reason int32) (s hostops.DomainState, detail string, active bool) {
	switch state {
	case golibvirt.DomainRunning, golibvirt.DomainBlocked:
		return hostops.DomainRunning, "", true
	case golibvirt.DomainShutdown:
		return hostops.DomainRunning, "powering off", true
	case golibvirt.DomainPaused:
		return hostops.DomainPaused, pausedWhy(golibvirt.DomainPausedReason(reason)), true
	case golibvirt.DomainPmsuspended:
		return hostops.DomainPaused, "suspended by the guest", true
	case golibvirt.DomainCrashed:
		return hostops.DomainCrashed, "the guest's kernel has crashed", true
	case golibvirt.DomainShutoff:
		if golibvirt.DomainShutoffReason(reason) == golibvirt.DomainShutoffCrashed {
			return hostops.DomainCrashed, "the hypervisor process ended unasked", false
		}
		return hostops.DomainOff, offWhy(golibvirt.DomainShutoffReason(reason)), false
	}
	return hostops.DomainOff, fmt.Sprintf("unknown state %d", state), false
}

func pausedWhy(r golibvirt.DomainPausedReason) string {
	switch r {
	case golibvirt.DomainPausedIoerror:
		return "stopped on an I/O error of its disk"
	case golibvirt.DomainPausedUser:
		return "paused by an operator"
	case golibvirt.DomainPausedMigration:
		return "paused for a migration"
	case golibvirt.DomainPausedStartingUp:
		return "starting"
	case golibvirt.DomainPausedShuttingDown:
		return "powering off"
	case golibvirt.DomainPausedCrashed:
		return "the guest's kernel has crashed"
	}
	return fmt.Sprintf("paused, libvirt's reason %d", r)
}

func offWhy(r golibvirt.DomainShutoffReason) string {
	switch r {
	case golibvirt.DomainShutoffShutdown:
		return "powered off by the guest"
	case golibvirt.DomainShutoffDestroyed:
		return "destroyed"
	case golibvirt.DomainShutoffFailed:
		return "could not be started"
	case golibvirt.DomainShutoffSaved:
		return "saved to disk"
	case golibvirt.DomainShutoffDaemon:
		return "ended while libvirtd was away"
	}
	return "never started since libvirtd started"
}

// List is hostops.Domains, ordered by reservation and node.
func (d *Driver) List(ctx context.Context) ([]hostops.Domain, error) {
	var out []hostops.Domain
	err := d.with(ctx, func(c *conn) error {
		all, err := c.all(golibvirt.ConnectListDomainsActive | golibvirt.ConnectListDomainsInactive)
		for _, f := range all {
			if f.seen.Blocked {
				f.seen.FailedDisks = d.failedDisks(ctx, f)
			}
			if out = append(out, f.seen); c.xen {
				_, _ = d.console(f) // of a machine that an earlier vcnd has started
			}
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list domains: %w", err)
	}
	slices.SortFunc(out, func(a, b hostops.Domain) int {
		if c := strings.Compare(a.Reservation, b.Reservation); c != 0 {
			return c
		}
		return strings.Compare(a.Node, b.Node)
	})
	return out, nil
}

// monitorPatience bounds a question of List to a QEMU, which may hang on a disk.
const monitorPatience = 2 * time.Second

// failedDisks returns hostops.Domain.FailedDisks. It returns none while QEMU works on another command.
func (d *Driver) failedDisks(ctx context.Context, f *found) (serials []string) {
	ctx, cancel := context.WithTimeout(ctx, monitorPatience)
	defer cancel()
	err := d.with(ctx, func(c *conn) error {
		if state, _, _, err := c.DomainGetControlInfo(f.dom, 0); err != nil || golibvirt.DomainControlState(state) != golibvirt.DomainControlOk {
			return err
		}
		failed, _, err := c.DomainGetDiskErrors(f.dom, uint32(len(f.disks)), 0)
		for _, disk := range f.disks {
			if isVolume(&disk) && slices.ContainsFunc(failed, func(e golibvirt.DomainDiskError) bool { return e.Disk == disk.Target.Dev }) {
				serials = append(serials, disk.Serial)
			}
		}
		return err
	})
	if err != nil {
		d.log.Debug("cannot ask which disk has failed", "domain", f.dom.Name, "err", err)
	}
	return serials
}

// targetsOf returns hostops.Domain.Targets.
func targetsOf(disks []libvirtxml.DomainDisk) map[string]netip.AddrPort {
	targets := map[string]netip.AddrPort{}
	for _, d := range disks {
		if d.Source != nil && d.Source.Network != nil && d.Source.Network.Protocol == "iscsi" {
			iqn, _, _ := strings.Cut(d.Source.Network.Name, "/")
			for _, host := range d.Source.Network.Hosts {
				targets[iqn], _ = netip.ParseAddrPort(net.JoinHostPort(host.Name, host.Port)) // vcn writes only addresses
			}
		}
	}
	return targets
}

// tapsOf returns hostops.Domain.Taps.
func tapsOf(cards []libvirtxml.DomainInterface) (taps []string) {
	for _, card := range cards {
		if card.Target != nil {
			taps = append(taps, card.Target.Dev)
		}
	}
	return taps
}

// all reads the domains of ours that some flags choose.
func (c *conn) all(flags golibvirt.ConnectListAllDomainsFlags) (out []*found, err error) {
	doms, _, err := c.ConnectListAllDomains(1, flags)
	if err != nil {
		return nil, err
	}
	for _, dom := range doms {
		f, err := c.observe(dom)
		if is(err, golibvirt.ErrNoDomain) {
			continue // undefined since
		} else if err != nil {
			return nil, err
		}
		if f != nil {
			out = append(out, f)
		}
	}
	return out, nil
}
