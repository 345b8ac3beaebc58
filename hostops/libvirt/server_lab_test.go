//go:build labserver && rooted

package libvirt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/hosttest/libvirtd"
	"vcn/hostops/pci"
	"vcn/hostops/virtiofs"
	"vcn/hostops/volume"
	"vcn/internal/qemupath"
)

// TestServer starts each kind of domain with Debian's own libvirtd. test/labguest runs it in a lab machine.
func TestServer(t *testing.T) {
	h := &host{dir: "/var/lib/vcn/suite", netns: "/proc/self/ns/net"}
	succeeds(t, qemupath.Mkdir(h.dir), CheckHugePages(), CheckFirmware())
	t.Cleanup(func() { h.sh(t, "ip link del "+bridge+"; rm -r "+h.dir) })
	// The first answer of libvirtd takes longer than handshakeTimeout on an emulated processor.
	h.sh(t, "ip link add "+bridge+" up type bridge; ln -s /run/libvirt run; ln -s /var/cache/libvirt cache; virsh -k0 capabilities\n"+tinyGuests)
	if accel := h.driver(t).accel; accel != facts.KVM {
		t.Fatalf("this host has %s", accel)
	}
	t.Run("other machines float within a NUMA node", h.floating)
	t.Run("dedicated memory lies beside its cores", h.dedicatedMemory)
	t.Run("a dedicated guest sees its sockets", h.dedicatedGuest)
	t.Run("QEMU is told of AMD's threads and the invariant TSC", h.amdThreads)
	t.Run("a virtual function and a card with two functions", h.passthrough)
	t.Run("imported for BIOS", h.importedBIOS)
	t.Run("imported for UEFI", h.importedUEFI)
	t.Run("queues and volumes", h.queues)
	t.Run("a migration there and back", h.roundTrip)
	t.Run("a share", h.share)
}

func (h *host) sh(t *testing.T, script string) string {
	t.Helper()
	return strings.TrimSpace(run(t, "sh", "-ec", "cd "+h.dir+"\n"+script))
}

// hugePagesOf returns on which NUMA nodes the huge pages of each socket lie, as "N0=16".
func (h *host) hugePagesOf(t *testing.T, s hostops.DomainSpec) string {
	var sockets []string
	for _, m := range regexp.MustCompile(`ram-node(\d).*? (N\d=.*) kernelpagesize_kB=2048`).FindAllStringSubmatch(h.proc(t, s, "numa_maps"), -1) {
		sockets = append(sockets, m[1]+": "+m[2])
	}
	slices.Sort(sockets)
	return strings.Join(sockets, ", ")
}

func (h *host) floating(t *testing.T) {
	d := h.driver(t)
	specs := h.specs(t, d)
	for cell, node := range []string{"left", "right"} {
		s := specs(node, 1)
		s.NICs = nil
		succeeds(t, d.Ensure(t.Context(), s))
		if got := threadsOfProcessor(t, h, s); !slices.Equal(got, []int{cell}) {
			t.Errorf("%s has the threads %v", node, got)
		}
		if got := threadsOfProcess(t, h, s); !slices.Equal(got, []int{cell}) {
			t.Errorf("the QEMU of %s has the threads %v", node, got)
		}
	}
}

func (h *host) dedicatedMemory(t *testing.T) {
	d := h.driver(t)
	specs := h.specs(t, d)
	spec := func(node string) hostops.DomainSpec {
		s := specs(node, 1)
		s.NICs = nil // iPXE would keep the emulated processors busy
		return s
	}
	start := func(node string, cores int, want, pool string) hostops.DomainSpec {
		s := spec(node)
		s.CPUs, s.Dedicated = cores, hostops.Topology{Sockets: 1, Cores: cores, Threads: 1}
		succeeds(t, d.Ensure(t.Context(), s))
		if got, all := h.hugePagesOf(t, s), h.sh(t, "cat /proc/sys/vm/nr_hugepages"); got != want || all != pool {
			t.Errorf("%s has the pages %q, and the host keeps %s; want %q and %s", node, got, all, want, pool)
		}
		return s
	}
	floating := spec("floating")
	h.sh(t, "echo 0 >"+poolNote+"; echo 8 >/proc/sys/vm/nr_hugepages") // as a vcnd leaves it that dies during a start
	succeeds(t, d.Ensure(t.Context(), floating))
	if got := h.sh(t, "cat /proc/sys/vm/nr_hugepages"); got != "0" {
		t.Errorf("%s huge pages outlive an interrupted start", got)
	}
	first := start("first", 1, "0: N0=16", "0")
	for _, s := range []hostops.DomainSpec{floating, first} {
		if got := statusOf(t, h, s, "Cpus_allowed_list"); got != "1" {
			t.Errorf("beside the dedicated core, the QEMU of %s has the threads %s", s.Node, got)
		}
	}
	second := start("second", 1, "0: N1=16", "0")
	succeeds(t, d.Remove(t.Context(), first.Reservation, first.Node), d.Remove(t.Context(), second.Reservation, second.Node))
	if got := h.sh(t, "cat /sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages"); got != "0" {
		t.Errorf("%s huge pages outlive their machines", got)
	}
	h.sh(t, "echo 4 >/proc/sys/vm/nr_hugepages") // an operator's own
	defer h.sh(t, "echo 0 >/proc/sys/vm/nr_hugepages")
	start("wide", 2, "0: N0=8 N1=8", "4")
}

func (h *host) dedicatedGuest(t *testing.T) {
	d := h.driver(t)
	s := h.linux(t, d, "dedicated", 2)
	s.Dedicated = hostops.Topology{Sockets: 2, Cores: 1, Threads: 1}
	h.boot(t, d, s)
	h.prints(t, d, s, "cat /sys/devices/system/node/node*/cpulist", "0 1")
	h.prints(t, d, s, "dmesg | grep -o KVM_HINTS_REALTIME", "KVM_HINTS_REALTIME")
	if got := h.proc(t, s, "cmdline"); !strings.Contains(got, "host-cache-info=on") {
		t.Errorf("QEMU's arguments are %s", got)
	}
	if got := h.hugePagesOf(t, s); got != "0: N0=64, 1: N1=64" {
		t.Errorf("its sockets have the pages %q", got)
	}
}

// amdThreads starts nothing, because an emulated processor lacks these features.
func (h *host) amdThreads(t *testing.T) {
	in := nodeInput(facts.KVM, hostops.DomainSpec{Reservation: "r", Node: "threads", CPUs: 2, MemoryBytes: 32 << 20})
	in.Dedicated, in.pinning, in.quirks.topoext = hostops.Topology{Sockets: 1, Cores: 1, Threads: 2}, pinning{[]int{0, 1}, [][]int{{0}}}, true
	in.quirks.invtsc = true
	text, err := buildXML(in)
	path := filepath.Join(h.dir, "threads.xml")
	succeeds(t, err, os.WriteFile(path, []byte(text), 0o600))
	if got := h.virsh(t, "-k0", "domxml-to-native", "qemu-argv", path); !strings.Contains(got, "topoext=on") || !strings.Contains(got, "invtsc=on") {
		t.Errorf("QEMU's arguments are %s", got)
	}
}

// prepareDevices returns the functions of a virtual NVMe controller, and of a display with sound that has no reset of its own.
func (h *host) prepareDevices(t *testing.T) (devices [][]string) {
	virtual := h.sh(t, `cd $(dirname /sys/bus/pci/devices/*/sriov_numvfs)
		echo 0 >sriov_drivers_autoprobe; echo 1 >sriov_numvfs; basename $(readlink virtfn0)`)
	driver := pci.New(pci.Config{Dir: t.TempDir(), Pools: []pci.Pool{
		{Name: "virtual", Match: "1b36:0010", Addresses: []string{virtual}}, {Name: "card", Match: "1234:1111", Check: []string{"true"}},
	}})
	list, err := driver.List(t.Context())
	errs := []error{err}
	for _, device := range list {
		devices, errs = append(devices, device.Functions), append(errs, driver.Prepare(t.Context(), device.Address))
	}
	succeeds(t, errs...)
	return devices
}

// The QEMU that emulates this host aborts when OVMF runs under KVM in it. So passthrough has KVM and SeaBIOS, and
// importedUEFI has OVMF and no KVM.
func (h *host) passthrough(t *testing.T) {
	h.sh(t, fmt.Sprintf("mv %s ovmf; cp /usr/share/seabios/bios-256k.bin %[1]s", firmware))
	defer h.sh(t, "mv ovmf "+firmware)
	d := h.driver(t)
	s := h.linux(t, d, "devices", 1)
	s.Devices, s.Dedicated = h.prepareDevices(t), hostops.Topology{Sockets: 1, Cores: 1, Threads: 1}
	h.boot(t, d, s)
	for i, want := range []string{"0x0010", "0x1111 0x293e"} {
		h.prints(t, d, s, "cat /sys/bus/pci/devices/"+hostops.DevicePort(i)+"/0000:*.?/device", want)
	}
	succeeds(t, d.Remove(t.Context(), s.Reservation, s.Node))
	h.prepareDevices(t) // for the next tenant
}

// overlay returns a new volume on an image.
func (h *host) overlay(t *testing.T, id, image string) hostops.Disk {
	files, err := volume.NewFile(volume.FileConfig{Dir: filepath.Join(h.dir, id), Owner: "suite"})
	succeeds(t, err)
	v, err := files.Ensure(t.Context(), hostops.VolumeSpec{ID: id, SizeBytes: 4 << 20, Base: filepath.Join(h.dir, image), Image: id, MayOverlay: true})
	if succeeds(t, err); v.Base == "" {
		t.Fatalf("%+v is no overlay", v)
	}
	return hostops.Disk{Path: v.Path, Base: v.Base}
}

func (h *host) imported(t *testing.T, d *Driver, name string) hostops.DomainSpec {
	s := h.specs(t, d)(name, 1)
	s.MemoryBytes, s.ReadyPort, s.SeedPath, s.Disk = 128<<20, "ready", h.file(t, 1<<20), h.overlay(t, name, name+".raw")
	return s
}

func (h *host) importedBIOS(t *testing.T) {
	d := h.driver(t)
	h.boot(t, d, h.imported(t, d, "bios"))
}

func (h *host) importedUEFI(t *testing.T) {
	d := h.driver(t)
	d.accel = facts.TCG
	s := h.imported(t, d, "uefi")
	s.UEFI, s.Devices = true, h.prepareDevices(t)[:1]
	h.boot(t, d, s)
}

// queues has a guest with two processors use a volume of LVM that is added, snapshotted and moved.
func (h *host) queues(t *testing.T) {
	const sizeBytes = 4 << 20
	ctx, d := t.Context(), h.driver(t)
	h.sh(t, "vgcreate suite /dev/disk/by-id/virtio-spare0")
	t.Cleanup(func() { h.sh(t, "vgremove -f suite") })
	store, err := volume.NewLVM(ctx, volume.LVMConfig{VolumeGroup: "suite", Owner: "suite"})
	succeeds(t, err)
	logical := func(id, from string) hostops.Disk {
		v, err := store.Ensure(ctx, hostops.VolumeSpec{ID: id, SizeBytes: sizeBytes, Copy: from})
		succeeds(t, err)
		return hostops.Disk{Path: v.Path}
	}
	far := []hostops.DataDisk{{Disk: h.serve(t, h.file(t, sizeBytes), false)}, {Serial: "data", Disk: h.serve(t, h.file(t, sizeBytes), false)}}
	s := h.linux(t, d, "queues", 2)
	s.HotPlug, s.Disk, s.Limits = true, h.overlay(t, "root", "bios.raw"), hostops.DiskLimits{IOPS: 5000}
	h.boot(t, d, s)
	// swap reads a word from the volume, and writes the next.
	swap := func(was, next string) {
		t.Helper()
		h.prints(t, d, s, "dd if=/dev/vdb count=1 iflag=direct status=none | strings; echo "+next+" | dd of=/dev/vdb conv=sync,fsync status=none", was)
	}

	// The volume comes first, because Debian 12's thin_check needs AIO to activate the pool.
	data := logical("data", "")
	h.sh(t, "echo 1 >/proc/sys/fs/aio-max-nr") // of the lab machine: as if other nodes had used it up
	succeeds(t, d.Plug(ctx, s.Reservation, s.Node, 1, hostops.DataDisk{Serial: "data", Disk: data}))
	h.prints(t, d, s, "until [ -e /sys/block/vdb/mq/0 ]; do sleep 1; done; cd /sys; ls block/vda/mq; ls block/vdb/mq; ls class/net/eth0/queues", "0 1 0 1 rx-0 rx-1 tx-0 tx-1")
	swap("", "added")

	snapshot := logical("snapshot", "data")
	swap("added", "snapshotted")
	succeeds(t, d.Plug(ctx, s.Reservation, s.Node, 1, hostops.DataDisk{Serial: "snapshot", Disk: snapshot, ReadOnly: true}))
	h.prints(t, d, s, "until [ -e /sys/block/vdc/mq/0 ]; do sleep 1; done; head -n1 /dev/vdc", "added")
	for errors.Is(d.Unplug(ctx, s.Reservation, s.Node, 1, "snapshot"), hostops.ErrBusy) {
	}

	move(t, d, s, hostops.DataDisk{Disk: logical("root", "")}, hostops.DataDisk{Serial: "data", Disk: hostops.Disk{Path: h.file(t, sizeBytes)}})
	swap("snapshotted", "moved")
	move(t, d, s, far...)
	swap("moved", "served")
}

// roundTrip has a boot sector for its guest. The memory of a Linux would take many minutes each way.
func (h *host) roundTrip(t *testing.T) {
	d, disk := h.driver(t), h.file(t, 1<<20)
	h.sh(t, "cp bios.raw "+disk)
	served := h.serve(t, disk, false)
	s := h.specs(t, d)("traveller", 1)
	s.CPUs, s.Disk = 2, served
	h.boot(t, d, s)
	other := h.neighbour(t)
	migrateTo(t, d, other, &s)
	migrateTo(t, other, d, &s)
	if state := h.virsh(t, "-k0", "domstate", domainName(s.Reservation, s.Node)); !strings.Contains(state, "running") {
		t.Errorf("the guest is %s", state)
	}
}

// neighbour returns the driver of a second libvirtd.
func (h *host) neighbour(t *testing.T) *Driver {
	other := &host{dir: filepath.Join(h.dir, "other"), netns: h.netns}
	daemon, err := libvirtd.Start(t.Context(), libvirtd.Config{Dir: other.dir, CapsCacheFrom: h.dir})
	succeeds(t, err)
	t.Cleanup(func() {
		stopped := daemon.Stop(context.Background())
		_, err := libvirtd.KillGuests(context.Background(), other.dir)
		succeeds(t, stopped, err)
	})
	other.virsh(t, "-k0", "capabilities")
	return other.driver(t)
}

func migrateTo(t *testing.T, from, to *Driver, s *hostops.DomainSpec) {
	t.Helper()
	succeeds(t, sendMachine(t, from, to, s))
	succeeds(t, from.Remove(t.Context(), s.Reservation, s.Node), to.Resume(t.Context(), s.Reservation, s.Node))
}

// share needs the package's rule for AppArmor. Debian 12 must offer no share.
func (h *host) share(t *testing.T) {
	h.sh(t, "mkdir site; mount -t tmpfs site site; echo ACGT >site/yeast")
	defer h.sh(t, "umount site")
	c := virtiofs.Config{Dir: filepath.Join(h.dir, "shares"), Shares: map[string]virtiofs.Directory{"genomes": {Path: filepath.Join(h.dir, "site"), User: "daemon"}}}
	if strings.HasPrefix(h.sh(t, "cat /etc/debian_version"), "12") {
		c.Program = "/usr/lib/qemu/virtiofsd"
		ctx, cancel := context.WithTimeout(t.Context(), guestPatience)
		defer cancel()
		shares := virtiofs.New(c)
		if shares.Watch(ctx, func(_, _ string) { cancel() }); !strings.Contains(shares.Fault("genomes"), "read-only") {
			t.Errorf("the fault is %q", shares.Fault("genomes"))
		}
		return
	}
	d := h.driver(t)
	for node, topology := range map[string]hostops.Topology{"reader": {}, "pinned": {Sockets: 1, Cores: 1, Threads: 1}} {
		s := h.linux(t, d, node, 1)
		share, err := virtiofs.New(c).Serve(t.Context(), hostops.LeasedNode{Reservation: s.Reservation, Node: node}, "genomes")
		succeeds(t, err)
		s.Shares, s.Dedicated = []hostops.Share{share}, topology
		h.boot(t, d, s)
		h.prints(t, d, s, "mount -t virtiofs genomes /m; cat /m/yeast; touch /m/new", "ACGT touch: /m/new: Read-only file system")
		succeeds(t, d.Remove(t.Context(), s.Reservation, s.Node))
	}
}
