package libvirt

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

const (
	agentChannel = "org.qemu.guest_agent.0"
	// baseCmdline: the console that we log; a panic restarts at once; NICs keep
	// the order of their cards.
	baseCmdline = "console=ttyS0 panic=-1 net.ifnames=0"
	// oneCPUCmdline saves an emulated machine a sixth of a second for the interrupt of each card. Debian's
	// kernel then works without an APIC, and so finds no second processor, and no interrupt of a disk that is plugged in.
	oneCPUCmdline = "acpi=noirq"
)

// input is everything a domain is built from.
type input struct {
	hostops.DomainSpec
	accel   string
	tscKHz  int64 // of an emulated processor; 0 if unknown
	attempt int   // of the tap names
	meta    meta
	pinning pinning // of a dedicated machine
	quirks  quirks  // of its host
	shared  []int   // the threads that any other may use; nil: all
}

// parts build a domain, each one aspect of it.
var parts = []func(*libvirtxml.Domain, input) error{
	withIdentity, withMetadata, withSize, withCPU, withBoot, withCounters, withFirmware, withLifecycle,
	withDisk, withSeed, withNICs, withConsole, withAgent, withSmallDevices,
	withDevices, withQueues, withLimits, withPinning, withDedicatedCPU, withShares,
}

func buildXML(in input) (string, error) {
	if in.accel == facts.Xen {
		return buildFrom(xenParts, in)
	}
	return buildFrom(parts, in)
}

func buildFrom(all []func(*libvirtxml.Domain, input) error, in input) (string, error) {
	d := &libvirtxml.Domain{Devices: &libvirtxml.DomainDeviceList{}}
	for _, part := range all {
		if err := part(d, in); err != nil {
			return "", fmt.Errorf("build domain: %w", err)
		}
	}
	s, err := d.Marshal()
	if err != nil {
		return "", fmt.Errorf("build domain: %w", err)
	}
	return s, nil
}

// domainType is libvirt's word for how a machine runs.
func domainType(accel string) string {
	if accel == facts.TCG {
		return "qemu"
	}
	return accel
}

func withIdentity(d *libvirtxml.Domain, in input) error {
	d.Type = domainType(in.accel)
	d.Name = domainName(in.Reservation, in.Node)
	d.UUID = domainUUID(in.Reservation, in.Node).String()
	d.Title = "node " + in.Node + " of reservation " + in.Reservation
	return nil
}

func withMetadata(d *libvirtxml.Domain, in input) error {
	element, err := in.meta.element()
	d.Metadata = &libvirtxml.DomainMetadata{XML: element}
	return err
}

func withSize(d *libvirtxml.Domain, in input) error {
	d.Memory = &libvirtxml.DomainMemory{Value: uint(in.MemoryBytes), Unit: "b"}
	d.VCPU = &libvirtxml.DomainVCPU{Value: uint(in.CPUs)}
	return nil
}

func withBoot(d *libvirtxml.Domain, in input) error {
	d.OS = &libvirtxml.DomainOS{
		Type:   &libvirtxml.DomainOSType{Arch: "x86_64", Machine: "pc", Type: "hvm"},
		Kernel: in.Kernel,
		Initrd: in.Initrd,
	}
	d.Features = &libvirtxml.DomainFeatureList{ACPI: &libvirtxml.DomainFeature{}, APIC: &libvirtxml.DomainFeatureAPIC{}}
	d.Clock = &libvirtxml.DomainClock{Offset: "utc"}
	if in.Kernel != "" {
		d.OS.Cmdline = cmdline(in)
	}
	return nil
}

// cmdline puts the image's own words last: for most options the last one wins.
func cmdline(in input) string {
	words := []string{baseCmdline}
	if in.accel == facts.TCG {
		words = append(words, facts.EmulatedCmdline(in.tscKHz))
		if in.CPUs == 1 && !in.HotPlug && len(in.Devices) == 0 {
			words = append(words, oneCPUCmdline)
		}
	}
	if image := strings.TrimSpace(in.Cmdline); image != "" {
		words = append(words, image)
	}
	return strings.Join(words, " ")
}

func withLifecycle(d *libvirtxml.Domain, in input) error {
	d.OnPoweroff, d.OnReboot, d.OnCrash = "destroy", "restart", "destroy"
	return nil
}

func withDisk(d *libvirtxml.Domain, in input) error {
	own := source(in, in.Disk, "")
	if own != nil { // a diskless node runs from its initrd
		d.Devices.Disks = append(d.Devices.Disks, overlaid(virtioDisk(own, 0), in.Disk.Base))
	}
	for i, data := range in.Data {
		d.Devices.Disks = append(d.Devices.Disks, dataDisk(in, data, i+1))
	}
	return nil
}

// overlaid makes a disk an overlay on a base, if there is one. Many nodes share the base, so libvirt must not
// give it to their user. The chain ends there, whatever the files say.
func overlaid(disk libvirtxml.DomainDisk, base string) libvirtxml.DomainDisk {
	if base == "" {
		return disk
	}
	disk.Driver.Type = "qcow2"
	disk.BackingStore = &libvirtxml.DomainDiskBackingStore{
		Format: &libvirtxml.DomainDiskFormat{Type: "raw"},
		Source: &libvirtxml.DomainDiskSource{File: &libvirtxml.DomainDiskSourceFile{
			File: base, SecLabel: []libvirtxml.DomainDeviceSecLabel{{Model: "dac", Relabel: "no"}},
		}},
		BackingStore: &libvirtxml.DomainDiskBackingStore{},
	}
	return disk
}

// dataDisk describes a further disk, under that number.
func dataDisk(in input, data hostops.DataDisk, number int) libvirtxml.DomainDisk {
	disk := overlaid(virtioDisk(source(in, data.Disk, data.Serial), number), data.Disk.Base)
	if in.accel == facts.Xen {
		disk = xenDisk(diskLink(in.Reservation, in.Node, data.Serial), "x"+disk.Target.Dev)
	}
	disk.Serial = data.Serial
	if data.ReadOnly {
		disk.ReadOnly = &libvirtxml.DomainDiskReadOnly{}
		if in.accel != facts.Xen { // a write can never succeed, so it must not stop the guest
			disk.Driver.ErrorPolicy = "report"
		}
	}
	return disk
}

// virtioDisk is the guest's disk of that number: vda, vdb and so on.
func virtioDisk(src *libvirtxml.DomainDiskSource, number int) libvirtxml.DomainDisk {
	return libvirtxml.DomainDisk{
		Device: "disk",
		Driver: &libvirtxml.DomainDiskDriver{
			Name: "qemu", Type: "raw", Cache: "none", Discard: "unmap", ErrorPolicy: "stop", RErrorPolicy: "stop",
		},
		Source: src,
		Target: &libvirtxml.DomainDiskTarget{Dev: "vd" + string(rune('a'+number)), Bus: "virtio"},
	}
}

// source says where a disk's content is; nil if there is no disk. The serial number is
// empty for the node's own.
func source(in input, d hostops.Disk, serial string) *libvirtxml.DomainDiskSource {
	switch {
	case d.ISCSI != nil:
		return &libvirtxml.DomainDiskSource{Network: iscsiSource(in, d.ISCSI, serial)}
	case d.RBD != nil:
		return &libvirtxml.DomainDiskSource{Network: rbdSource(in, d.RBD, serial)}
	case d.Path != "":
		return pathSource(d.Path)
	}
	return nil
}

// pathSource: QEMU opens no device as if it were a file.
func pathSource(path string) *libvirtxml.DomainDiskSource {
	if strings.HasPrefix(path, "/dev/") {
		return &libvirtxml.DomainDiskSource{Block: &libvirtxml.DomainDiskSourceBlock{Dev: path}}
	}
	return &libvirtxml.DomainDiskSource{File: &libvirtxml.DomainDiskSourceFile{File: path}}
}

func iscsiSource(in input, i *hostops.ISCSIDisk, serial string) *libvirtxml.DomainDiskSourceNetwork {
	src := &libvirtxml.DomainDiskSourceNetwork{
		Protocol: "iscsi",
		Name:     i.IQN + "/" + strconv.Itoa(i.LUN),
		Hosts: []libvirtxml.DomainDiskSourceHost{{
			Name: i.Portal.Addr().String(), Port: strconv.Itoa(int(i.Portal.Port())),
		}},
	}
	if i.Initiator != "" {
		src.Initiator = &libvirtxml.DomainDiskSourceNetworkInitiator{
			IQN: &libvirtxml.DomainDiskSourceNetworkIQN{Name: i.Initiator},
		}
	}
	if i.User != "" {
		src.Auth = &libvirtxml.DomainDiskAuth{
			Username: i.User,
			Secret:   &libvirtxml.DomainDiskSecret{Type: "iscsi", UUID: secretUUID(in.Reservation, in.Node, serial).String()},
		}
	}
	return src
}

func rbdSource(in input, r *hostops.RBDDisk, serial string) *libvirtxml.DomainDiskSourceNetwork {
	src := &libvirtxml.DomainDiskSourceNetwork{Protocol: "rbd", Name: r.Pool + "/" + r.Image, Auth: &libvirtxml.DomainDiskAuth{
		Username: r.User, Secret: &libvirtxml.DomainDiskSecret{Type: "ceph", UUID: secretUUID(in.Reservation, in.Node, serial+cephSecret).String()},
	}}
	for _, m := range r.Monitors {
		src.Hosts = append(src.Hosts, libvirtxml.DomainDiskSourceHost{Name: m.Addr().String(), Port: strconv.Itoa(int(m.Port()))})
	}
	return src
}

func withSeed(d *libvirtxml.Domain, in input) error {
	if in.SeedPath == "" {
		return nil
	}
	seed := libvirtxml.DomainDisk{
		Device:   "cdrom",
		Driver:   &libvirtxml.DomainDiskDriver{Name: "qemu", Type: "raw"},
		Source:   &libvirtxml.DomainDiskSource{File: &libvirtxml.DomainDiskSourceFile{File: in.SeedPath}},
		Target:   &libvirtxml.DomainDiskTarget{Dev: "hda", Bus: "ide"},
		ReadOnly: &libvirtxml.DomainDiskReadOnly{},
	}
	if len(in.Devices) > 0 { // such a machine has no IDE
		seed.Device, seed.Serial, seed.Target = "disk", seedSerial, &libvirtxml.DomainDiskTarget{Dev: "vdz", Bus: "virtio"}
	}
	d.Devices.Disks = append(d.Devices.Disks, seed)
	return nil
}

// withShares connects the machine to the servers of its shares, which work in its memory.
func withShares(d *libvirtxml.Domain, in input) error {
	for _, s := range in.Shares {
		d.MemoryBacking = cmp.Or(d.MemoryBacking, &libvirtxml.DomainMemoryBacking{MemorySource: &libvirtxml.DomainMemorySource{Type: "memfd"}})
		d.MemoryBacking.MemoryAccess = &libvirtxml.DomainMemoryAccess{Mode: "shared"}
		d.Devices.Filesystems = append(d.Devices.Filesystems, libvirtxml.DomainFilesystem{
			Driver: &libvirtxml.DomainFilesystemDriver{Type: "virtiofs", Queue: 1024},
			Source: &libvirtxml.DomainFilesystemSource{Mount: &libvirtxml.DomainFilesystemSourceMount{Socket: s.Socket}},
			Target: &libvirtxml.DomainFilesystemTarget{Dir: s.Name},
		})
	}
	return nil
}

func withNICs(d *libvirtxml.Domain, in input) error {
	for i, n := range in.NICs {
		card := libvirtxml.DomainInterface{
			MAC:    &libvirtxml.DomainInterfaceMAC{Address: n.MAC},
			Source: &libvirtxml.DomainInterfaceSource{Bridge: &libvirtxml.DomainInterfaceSourceBridge{Bridge: n.Bridge}},
			Target: &libvirtxml.DomainInterfaceTarget{
				Dev: hostops.TapName(in.Reservation, in.Node, in.Generation, i, in.attempt),
			},
			Model: &libvirtxml.DomainInterfaceModel{Type: "virtio"},
			ROM:   &libvirtxml.DomainROM{Enabled: "no"},
		}
		if n.MTU != 0 {
			card.MTU = &libvirtxml.DomainInterfaceMTU{Size: uint(n.MTU)}
		}
		d.Devices.Interfaces = append(d.Devices.Interfaces, card)
	}
	return nil
}

func withConsole(d *libvirtxml.Domain, in input) error {
	port := uint(0)
	serial := libvirtxml.DomainSerial{
		Source: &libvirtxml.DomainChardevSource{Pty: &libvirtxml.DomainChardevSourcePty{}},
		Target: &libvirtxml.DomainSerialTarget{Port: &port},
	}
	if in.ConsolePath != "" {
		serial.Log = &libvirtxml.DomainChardevLog{File: in.ConsolePath, Append: "on"}
	}
	d.Devices.Serials = []libvirtxml.DomainSerial{serial}
	return nil
}

func withAgent(d *libvirtxml.Domain, in input) error {
	d.Devices.Channels = []libvirtxml.DomainChannel{{
		Source: &libvirtxml.DomainChardevSource{UNIX: &libvirtxml.DomainChardevSourceUNIX{Mode: "bind"}},
		Target: &libvirtxml.DomainChannelTarget{VirtIO: &libvirtxml.DomainChannelTargetVirtIO{Name: cmp.Or(in.ReadyPort, agentChannel)}},
	}}
	return nil
}

// withSmallDevices: entropy for the guest's keys, and a balloon, by which the guest says
// how much memory it uses; none is ever taken back. USB is off: nothing uses it and its
// timers cost CPU.
func withSmallDevices(d *libvirtxml.Domain, in input) error {
	d.Devices.RNGs = []libvirtxml.DomainRNG{{
		Model:   "virtio",
		Backend: &libvirtxml.DomainRNGBackend{Random: &libvirtxml.DomainRNGBackendRandom{Device: "/dev/urandom"}},
	}}
	d.Devices.MemBalloon = &libvirtxml.DomainMemBalloon{Model: "virtio", Stats: &libvirtxml.DomainMemBalloonStats{Period: balloonEvery}}
	d.Devices.Controllers = []libvirtxml.DomainController{{Type: "usb", Model: "none"}}
	return nil
}

// cephSecret follows the serial number in the name of a key of Ceph. A disk that moves has both kinds of secrets.
const cephSecret = ":ceph"

// buildSecret defines the secret of one disk of a node.
func buildSecret(s hostops.DomainSpec, serial string) (string, error) {
	sec := libvirtxml.Secret{
		Ephemeral:   "yes",
		Private:     "yes",
		Description: hostops.Mark + " disk of node " + s.Node + " of reservation " + s.Reservation,
		UUID:        secretUUID(s.Reservation, s.Node, serial).String(),
		Usage:       &libvirtxml.SecretUsage{Type: "iscsi", Target: secretUsage(s.Reservation, s.Node, serial)},
	}
	if strings.HasSuffix(serial, cephSecret) {
		sec.Usage = &libvirtxml.SecretUsage{Type: "ceph", Name: sec.Usage.Target}
	}
	out, err := sec.Marshal()
	if err != nil {
		return "", fmt.Errorf("build secret: %w", err)
	}
	return out, nil
}

// channelOpen reads from live XML whether the guest has opened its channel, and whether an agent is behind it.
func channelOpen(d *libvirtxml.Domain) (open, agent bool) {
	if d.Devices == nil {
		return false, false
	}
	for _, c := range d.Devices.Channels {
		if c.Target != nil && c.Target.VirtIO != nil && !agent {
			open, agent = c.Target.VirtIO.State == "connected", c.Target.VirtIO.Name == agentChannel
		}
	}
	return open, agent
}
