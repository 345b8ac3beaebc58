//go:build labguest && labdevices

package labguest

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/rolls"
	"vcn/test/lab"
	"vcn/test/testbed"
)

// NVMe controllers stand in for GPUs: they have a driver, a device file, a reset, and memory that outlives it.
const confDevices = `classes: [compute]
storage: {dir: ` + imagesDir + `/.volumes}
network: {driver: vxlan}
raft: {neverPeer: true}
images: {dir: ` + imagesDir + `}
capacity: {cpus: 4}
workerDelay: 0s
devices:
  - {name: flash, match: "` + lab.NVMeID + `", check: [` + checkPath + `]}
  - {name: edu, match: "` + lab.EduID + `"}
`

const checkPath = "/usr/local/bin/check-flash"

// checkScript wipes a device through the host's driver, as an operator would clear a card's memory.
const checkScript = `#!/bin/sh -e
[ ! -e "/run/broken-$1" ] || { echo "uncorrectable errors"; exit 1; }
for try in $(seq 100); do
	disk=$(basename /sys/bus/pci/devices/"$1"/nvme/*/nvme*n1)
	[ ! -b "/dev/$disk" ] || exec blkdiscard -fz "/dev/$disk"
	sleep 1
done
exit 1
`

// TestLabDevices has two projects reserve the same devices, one after the other. One breaks in between.
func TestLabDevices(t *testing.T) {
	b := newEmptyBed(t)
	devices := b.startDeviceSite(t, b.buildSlurmImages(t, rolls.Debian12), confDevices)
	l := b.newLogin(t)
	flash := b.checkSurvey(t, devices)

	b.reserveDevices(t, l, "first")
	const probe = `for d in /dev/nvme[01]; do sudo -n sh -c ": <$d" 2>/dev/null && echo $d; done; echo $CUDA_VISIBLE_DEVICES`
	if got := b.run(t, l, shellMax, api.FrontendName, "srun -Q --gres=gpu:1 sh -c '"+probe+"'\n"); len(strings.Fields(got)) != 2 || !strings.HasSuffix(got, "\n0") {
		t.Errorf("a job that asks for one of two devices can open, and is told of:\n%s", got)
	}
	const both = `srun -Q --gres=gpu:flash:2 sudo -n sh -c 'for d in /dev/nvme[01]n1; do %s; done'` + "\n"
	const read = `dd if=$d bs=4k count=1 iflag=direct status=none | tr -d "\000"; echo .`
	if got := b.run(t, l, shellMax, api.FrontendName, fmt.Sprintf(both, `printf secret | dd of=$d conv=fsync status=none; `+read)); got != "secret.\nsecret." {
		t.Fatalf("the first project's job reads %q from its devices", got)
	}
	if _, err := b.vcnctl(bounded(t, askMax), append(deviceFlags(l, "second"), "--start", "now", "--dry-run")...); err == nil || !strings.Contains(err.Error(), "flash") {
		t.Errorf("two more devices of three, while the first project has two: %v", err)
	}
	if got := b.passed(t); !slices.Equal(got, flash[:2]) {
		t.Fatalf("the first worker has %v of %v", got, flash)
	}

	b.sh(t, b.b, "touch /run/broken-"+flash[0])
	b.ctl(t, "release", "first")
	b.reserveDevices(t, l, "second")
	if got := b.passed(t); !slices.Equal(got, flash[1:]) {
		t.Errorf("the second worker has %v, want %v", got, flash[1:])
	}
	if got := b.run(t, l, shellMax, api.FrontendName, fmt.Sprintf(both, read)); got != ".\n." {
		t.Errorf("the second project's job reads %q from its devices", got)
	}
	if got := b.ctl(t, "host", "list"); !strings.Contains(got, "flash:0/2") {
		t.Errorf("the broken device is still in the calendar:\n%s", got)
	}
	if got := b.sh(t, b.b, "vcnd devices"); !strings.Contains(got, "uncorrectable errors") {
		t.Errorf("vcnd devices does not say why:\n%s", got)
	}
	b.sh(t, b.b, "vcnd devices restore "+flash[0])
	b.await(t, askMax, "the device to be back", func(ctx context.Context) (bool, string) {
		got, err := b.vcnctl(ctx, "host", "list")
		return strings.Contains(got, "flash:1/3"), fmt.Sprint(got, err)
	})
}

func newEmptyBed(t *testing.T) *bed {
	return &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
}

// startDeviceSite starts a host for frontends on this machine, and an emulated one with the configuration conf. It returns the
// devices of the latter. Only workers run nested, because a nested frontend does not start its services in time.
func (b *bed) startDeviceSite(t *testing.T, store, conf string) (devices []api.HostDevice) {
	t.Helper()
	site := b.startTestbed(t, store, testbed.HostConfig{Classes: []api.Class{api.ClassGateway, api.ClassStorage}, CPUs: 4, Memory: 4 * api.GiB})
	b.b = labHost(b.startDeviceMachine(t, store))
	b.sh(t, b.b, "modprobe kvm_amd")
	b.joinSecond(t, site.Hosts[0].Address, besideTestbed, conf)
	b.await(t, bedMax, "a host to offer devices", func(ctx context.Context) (bool, string) {
		hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
		for _, h := range hosts.Items {
			if h.Name == b.b.Name() && h.Status == "alive" {
				devices = h.Devices
			}
		}
		return len(devices) > 0, fmt.Sprint(hosts, err)
	})
	return devices
}

// startDeviceMachine starts a machine that has the package, the images of a store, and devices behind an IOMMU.
func (b *bed) startDeviceMachine(t *testing.T, store string) *lab.Machine {
	t.Helper()
	deb := b.uncompressed(t, b.makePackage(t))
	m := b.start(t, lab.Config{Name: "host-b", System: *systemA, MemoryBytes: 2 * machineMemory, CPUs: machineCPUs, NVMe: 3,
		Disks: []lab.Disk{{SizeBytes: 64 << 30, Cache: "unsafe"}}, NICs: []lab.NIC{{Cable: b.trunk}, {Cable: b.public}}})
	b.giveImages(t, store, m, imagesDir)
	b.unpack(t, m, deb)
	if err := m.Put(bounded(t, askMax), strings.NewReader(checkScript), checkPath, 0o755); err != nil {
		t.Fatal(err)
	}
	// OVMF writes CR8 in its interrupt handler. A QEMU that emulates the host aborts at that write in a nested
	// guest: helper_write_crN does not take the big lock. So hostops/images tests the boot with OVMF.
	b.sh(t, labHost(m), "cp /usr/share/seabios/bios-256k.bin /usr/share/ovmf/OVMF.fd")
	return m
}

// checkSurvey returns the addresses of the devices that are in service. The one without a reset is not.
func (b *bed) checkSurvey(t *testing.T, devices []api.HostDevice) (flash []string) {
	t.Helper()
	b.say("%s", b.sh(t, b.b, "vcnd devices --all"))
	for _, d := range devices {
		if d.Fault == "" {
			flash = append(flash, d.Address)
		} else if d.Pool != "edu" || !strings.Contains(d.Fault, "cannot be reset") {
			t.Fatalf("%+v is out of service", d)
		}
	}
	if len(flash) != 3 || len(devices) != 4 {
		t.Fatalf("the host has %+v", devices)
	}
	return flash
}

func deviceFlags(l *login, project string) []string {
	return []string{"reserve", project, "--project", project, "--os", api.OSDebian12, "--rolls", "slurm", "--device", "flash=2", "--disks", "local",
		"--for", "8h", "--home", "256MiB", "--user", "alice", "--key", l.key + ".pub"}
}

// reserveDevices gives a project a cluster of its own name, whose worker has two devices.
func (b *bed) reserveDevices(t *testing.T, l *login, project string) {
	t.Helper()
	b.ctl(t, append(deviceFlags(l, project), "--wait-for", "1h")...)
	l.at(t, b.awaitActive(t, project))
}

// passed returns the devices that the host's guests have.
func (b *bed) passed(t *testing.T) []string {
	t.Helper()
	return strings.Fields(b.sh(t, b.b, `pgrep -af 'guest=vc[n]-' | grep -o '"host":"0000[^"]*' | cut -d'"' -f4 | sort`))
}
