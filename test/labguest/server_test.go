//go:build labguest && labserver

package labguest

import (
	"flag"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/lab"
)

var domains = flag.String("domains", ".", "pattern of the subtests of TestServer to run")

// serverHardware is two NUMA nodes, an NVMe controller with SR-IOV, and a display with sound that only its bus can reset.
//
// The nodes share a socket, because an AMD CPU with one core lacks the flag cmp_legacy. QEMU 10 asks for that flag for
// each guest with several cores, and libvirt refuses an arriving guest if QEMU misses a flag.
const serverHardware = `-smp 2,sockets=1,cores=2
-object memory-backend-ram,id=cell0,size=1536M -numa node,cpus=0,memdev=cell0
-object memory-backend-ram,id=cell1,size=1536M -numa node,cpus=1,memdev=cell1
-device pcie-root-port,id=sriov,chassis=11 -device nvme-subsys,id=sriov-disks
-device nvme,bus=sriov,serial=sriov,subsys=sriov-disks,sriov_max_vfs=1,sriov_vq_flexible=2,sriov_vi_flexible=1
-device pcie-root-port,id=card,chassis=12
-device bochs-display,bus=card,addr=0.0,multifunction=on,romfile= -device ich9-intel-hda,bus=card,addr=0.1`

// TestLabServer installs the package on a server with Debian's defaults, and starts each kind of domain there.
func TestLabServer(t *testing.T) {
	b := &bed{dir: t.TempDir(), began: time.Now()}
	deb := b.uncompressed(t, b.makePackage(t))
	packages := append(hostPackages(t), "busybox-static", "grub-efi-amd64-bin", "mtools") // these make the guests
	for _, system := range []string{api.OSDebian12, api.OSDebian13} {
		t.Run(system, func(t *testing.T) {
			if system == api.OSDebian13 { // Debian 12 has it in a package of QEMU
				packages = append(packages, "virtiofsd")
			}
			m := b.start(t, lab.Config{Name: "server", System: system, Server: true, Packages: packages,
				MemoryBytes: 3 << 30, CPUs: 2, NVMe: 1, Hardware: strings.Fields(serverHardware), Disks: []lab.Disk{{SizeBytes: 4 << 30}}})
			h := labHost(m)
			b.unpack(t, m, deb)
			b.sh(t, h, "apt-get check; modprobe kvm_amd || modprobe kvm_intel")
			// KVM patches the scheduler for its first guest and after its last. An emulated CPU may miss the end of such a
			// patch by the other, and the kernel dies with "Oops: int3". So a paused guest stays.
			b.sh(t, h, "qemu-system-x86_64 -accel kvm -S -m 16 -nodefaults -display none -daemonize")
			b.suite(t, h, "labserver,rooted", "-test.run 'TestServer/("+*domains+")'")
		})
	}
}
