package libvirt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// Under Xen a node is a paravirtual machine of libvirt's libxl driver. docs/design/agent.md has the reasons for what differs.

const (
	xenURI = "xen:///system"
	// xenRunDir has a directory for each machine, with its agent's socket and a link to each data disk.
	xenRunDir  = "/run/vcn-xen"
	xenCmdline = "console=hvc0 panic=-1 net.ifnames=0"
	xenSeed    = "xvdz"
	// libvirt does not pass on why libxl has failed. libxl and its helpers write that into these logs.
	libxlLog  = "/var/log/libvirt/libxl/libxl-driver.log"
	xenLogDir = "/var/log/xen"
)

// errXen is the error of all that libxl cannot do. Placement keeps nodes that need it away.
func errXen(what string) error {
	return fmt.Errorf("%w: a host under Xen cannot %s", errors.ErrUnsupported, what)
}

func (d *Driver) xen() bool { return d.accel == facts.Xen }

// xenParts stand for parts.
var xenParts = []func(*libvirtxml.Domain, input) error{
	withXenLimits, withIdentity, withMetadata, withSize, withXenBoot, withXenDisks, withNICs, withXenPorts, withXenEvents,
}

func xenDir(reservation, node string) string {
	return filepath.Join(xenRunDir, domainUUID(reservation, node).String())
}

func agentSocket(reservation, node string) string {
	return filepath.Join(xenDir(reservation, node), "agent")
}

// diskLink is the path by which Xen opens a data disk. Xen's disks have no serial numbers, but a guest can read this path.
func diskLink(reservation, node, serial string) string {
	return filepath.Join(xenDir(reservation, node), "disk."+hostops.GuestSerial(serial))
}

// withXenLimits refuses what such a machine cannot have.
func withXenLimits(_ *libvirtxml.Domain, in input) error {
	switch {
	case in.Kernel == "" || in.ReadyPort != "":
		return errXen("boot a disk by its own loader, or from the network")
	case len(in.Devices) > 0 || in.Dedicated != (hostops.Topology{}):
		return errXen("give a node devices or cores of its own")
	case len(in.Shares) > 0:
		return errXen("give a node shares")
	case in.Limits != (hostops.DiskLimits{}):
		return errXen("limit the rates of disks")
	case slices.ContainsFunc(in.Disks(), func(d hostops.Disk) bool { return d.ISCSI != nil || d.RBD != nil || d.Base != "" }):
		return errXen("open a disk that is no raw file or block device")
	}
	return nil
}

// withXenEvents gives a large machine more than libxl's 1023 event channels. Linux takes up to eight for each
// processor, and half of the default is left for disks and cards.
func withXenEvents(d *libvirtxml.Domain, in input) error {
	if need := uint(511 + 8*in.CPUs); need > 1023 {
		d.Devices.Controllers = append(d.Devices.Controllers, libvirtxml.DomainController{Type: "xenbus", XenBus: &libvirtxml.DomainControllerXenBus{MaxEventChannels: need}})
	}
	return nil
}

func withXenBoot(d *libvirtxml.Domain, in input) error {
	words := []string{xenCmdline}
	if len(in.NICs) > 0 && in.NICs[0].MTU != 0 { // Xen's card does not tell its driver
		words = append(words, "vcn.mtu="+strconv.Itoa(in.NICs[0].MTU))
	}
	d.OS = &libvirtxml.DomainOS{
		Type:   &libvirtxml.DomainOSType{Arch: "x86_64", Machine: "xenpv", Type: "xen"},
		Kernel: in.Kernel, Initrd: in.Initrd, Cmdline: strings.Join(append(words, strings.Fields(in.Cmdline)...), " "),
	}
	// A reboot would make new cards, without their guards. So the machine ends, and the next Ensure starts it.
	d.OnPoweroff, d.OnReboot, d.OnCrash = "destroy", "destroy", "destroy"
	return nil
}

func withXenDisks(d *libvirtxml.Domain, in input) error {
	if in.Disk.Path != "" {
		d.Devices.Disks = append(d.Devices.Disks, xenDisk(in.Disk.Path, "xvda"))
	}
	for i, data := range in.Data {
		d.Devices.Disks = append(d.Devices.Disks, dataDisk(in, data, i+1))
	}
	if in.SeedPath != "" { // the process that serves the agent's channel reads it, which saves a loop device
		seed := xenDisk(in.SeedPath, xenSeed)
		seed.Device, seed.Driver.Name, seed.Source, seed.ReadOnly = "cdrom", "qemu", pathSource(in.SeedPath), &libvirtxml.DomainDiskReadOnly{}
		d.Devices.Disks = append(d.Devices.Disks, seed)
	}
	return nil
}

// xenDisk is served by the host's kernel. Xen puts a loop device over a file.
func xenDisk(path, name string) libvirtxml.DomainDisk {
	return libvirtxml.DomainDisk{
		Device: "disk",
		Driver: &libvirtxml.DomainDiskDriver{Name: "phy", Type: "raw"},
		Source: &libvirtxml.DomainDiskSource{Block: &libvirtxml.DomainDiskSourceBlock{Dev: path}},
		Target: &libvirtxml.DomainDiskTarget{Dev: name, Bus: "xen"},
	}
}

// withXenPorts makes the cards Xen's, and adds the console and the agent's channel: hvc0 and hvc1 in the guest.
func withXenPorts(d *libvirtxml.Domain, in input) error {
	for i := range d.Devices.Interfaces {
		card := &d.Devices.Interfaces[i]
		card.Model, card.ROM, card.MTU = nil, nil, nil
	}
	d.Devices.Consoles = []libvirtxml.DomainConsole{{
		Source: &libvirtxml.DomainChardevSource{Pty: &libvirtxml.DomainChardevSourcePty{}},
		Target: &libvirtxml.DomainConsoleTarget{Type: "xen"},
	}}
	d.Devices.Channels = []libvirtxml.DomainChannel{{
		Source: &libvirtxml.DomainChardevSource{UNIX: &libvirtxml.DomainChardevSourceUNIX{Mode: "bind", Path: agentSocket(in.Reservation, in.Node)}},
		Target: &libvirtxml.DomainChannelTarget{Xen: &libvirtxml.DomainChannelTargetXen{Name: agentChannel}},
	}}
	return nil
}

// linkDisks makes a machine's directory, and the links to some of its data disks.
func linkDisks(reservation, node string, disks ...hostops.DataDisk) error {
	if err := os.MkdirAll(xenDir(reservation, node), 0o700); err != nil {
		return err
	}
	for _, d := range disks {
		if d.Disk.Path == "" || d.Disk.Base != "" {
			return errXen("open a disk that is no raw file or block device")
		}
		link := diskLink(reservation, node, d.Serial)
		if err := errors.Join(os.RemoveAll(link), os.Symlink(d.Disk.Path, link)); err != nil {
			return err
		}
	}
	return nil
}

// startXen starts a machine, and begins to keep what it writes to its console.
func (d *Driver) startXen(c *conn, in input, launch func(golibvirt.Domain, string) error) error {
	if err := linkDisks(in.Reservation, in.Node, in.Data...); err != nil {
		return err
	}
	in.meta.Console = in.ConsolePath
	if err := d.define(c, in, launch); is(err, golibvirt.ErrInternalError) {
		return fmt.Errorf("%w; the host has the reason in %s and %s", err, libxlLog, xenLogDir)
	} else if err != nil {
		return err
	}
	have, err := c.find(in.Reservation, in.Node)
	if have != nil {
		_, _ = d.console(have) // a machine that has ended at once has none; List tries again
	}
	return err
}

// growXen makes the loop device over a file as large as the file. Xen tells the guest at its next request.
func growXen(ctx context.Context, link string) error {
	if info, err := os.Stat(link); err != nil || !info.Mode().IsRegular() {
		return err
	}
	loops, err := exec.CommandContext(ctx, "losetup", "--noheadings", "--output", "NAME", "--associated", link).Output()
	for loop := range strings.FieldsSeq(string(loops)) {
		err = errors.Join(err, exec.CommandContext(ctx, "losetup", "--set-capacity", loop).Run())
	}
	return err
}

// xenMeters reads each machine by itself: libxl has no call for all. It does not know what a guest's memory holds.
func (d *Driver) xenMeters(c *conn) (out []hostops.Meter, err error) {
	all, err := c.all(golibvirt.ConnectListDomainsActive)
	for _, f := range all {
		_, memory, _, cpus, computed, infoErr := c.DomainGetInfo(f.dom)
		if infoErr != nil || !f.active {
			continue // it has ended since
		}
		m := hostops.Meter{Reservation: f.seen.Reservation, Node: f.seen.Node, Generation: f.seen.Generation, Started: f.seen.Started, Read: d.now(),
			CPUs: int(cpus), CPUTime: time.Duration(computed), MemoryBytes: f.memory, ResidentBytes: int64(memory) << 10, MemoryUsedBytes: -1}
		for _, disk := range f.disks {
			if disk.Target.Dev == xenSeed {
				continue // libxl has no figures of it, and would log an error each time
			}
			if reads, read, writes, written, _, err := c.DomainBlockStats(f.dom, disk.Target.Dev); err == nil {
				m.Disk = hostops.DiskMeter{ReadBytes: m.Disk.ReadBytes + read, WrittenBytes: m.Disk.WrittenBytes + written, Reads: m.Disk.Reads + reads, Writes: m.Disk.Writes + writes}
			}
		}
		for _, tap := range f.seen.Taps {
			if got, gotPackets, _, _, sent, sentPackets, _, _, err := c.DomainInterfaceStats(f.dom, tap); err == nil {
				n := m.Network
				m.Network = hostops.NetMeter{ReceivedBytes: n.ReceivedBytes + got, SentBytes: n.SentBytes + sent, ReceivedPackets: n.ReceivedPackets + gotPackets, SentPackets: n.SentPackets + sentPackets}
			}
		}
		out = append(out, m)
	}
	return out, err
}

// observeXen adds the readiness, console, memory and cards of a machine under Xen.
func observeXen(f *found, x *libvirtxml.Domain, m meta) error {
	listens, err := agentListens(f.dom.ID)
	if err != nil {
		return err
	}
	f.seen.Ready, f.noAgent = f.seen.State == hostops.DomainRunning && listens, false
	f.log, f.memory = m.Console, int64(x.Memory.Value)<<10
	for _, c := range x.Devices.Consoles {
		if c.Source != nil && c.Source.Pty != nil {
			f.serial = c.Source.Pty.Path
		}
	}
	return nil
}
