//go:build labguest && labxen

package labguest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/lab"
)

const confBesideXen = `address: ` + hostA + `
classes: [%s]
storage: {dir: ` + imagesDir + `/.volumes}
network: {driver: vlan, publicBridge: br-pub}
images: {dir: ` + imagesDir + `}
`

const confXen = `address: ` + hostB + `
classes: [%s]
network: {driver: vlan, publicBridge: br-pub}
initiator: kernel
capacity: {cpus: 2}
workerDelay: 0s
`

// suiteMax is for one suite of the driver.
const suiteMax = 40 * time.Minute

func reserveUnderXen(key string) []string {
	return []string{"reserve", "--project", "lab", "--os", api.OSDebian12, "--rolls", "slurm", "--for", "8h", "--home", "256MiB", "--user", "alice", "--key", key + ".pub"}
}

// TestLabXenWorker has a frontend under QEMU and a worker under Xen.
func TestLabXenWorker(t *testing.T) {
	b := newXenBed(t, "gateway, storage", "compute")
	l := b.newLogin(t)
	reserve := reserveUnderXen(l.key)
	if _, err := b.vcnctl(bounded(t, askMax), append(reserve, "limited", "--limits", "iops=100")...); err == nil || !strings.Contains(err.Error(), "not paravirtual") {
		t.Errorf("a worker with a limit of its disk: %v", err)
	}
	b.ctl(t, append(reserve, "mixed")...)
	l.at(t, b.awaitActive(t, "mixed"))
	if got := b.run(t, l, shellMax, api.FrontendName, "systemd-detect-virt; srun -Q sh -c 'hostname; systemd-detect-virt'\n"); got != "kvm\ncompute-0\nxen" {
		t.Errorf("the frontend and a job say:\n%s", got)
	}
	b.ctl(t, "user", "add", "mixed", "bob", "--key", l.key+".pub")
	if got := b.run(t, l, shellMax, "compute-0", "id -un bob\n"); got != "bob" {
		t.Errorf("the worker says of the new user: %s", got)
	}
	if got := b.ctl(t, "node", "console", "mixed", "compute-0"); !strings.Contains(got, "vcn: ready compute-0") {
		t.Errorf("the worker's console has:\n%s", got)
	}
	b.ctl(t, "node", "restart", "mixed", "compute-0", "--wait")
	b.say("the worker has run a job, got a user, and restarted")

	status, err := query[api.Status](bounded(t, askMax), b, "status")
	if err != nil {
		t.Fatal(err)
	}
	b.sh(t, b.b, "systemctl stop vcnd")
	b.suite(t, "TestXenGuests", status.ClusterID)
	b.sh(t, b.b, "systemctl start vcnd")
	b.ctl(t, "change", "mixed", "--workers", "0", "--up-to", "1", "--wait")
	b.say("the worker was drained, and has left")
}

// TestLabXenFrontend has a frontend under Xen.
func TestLabXenFrontend(t *testing.T) {
	b := newXenBed(t, "storage", "compute, gateway")
	l := b.newLogin(t)
	b.ctl(t, append(reserveUnderXen(l.key), "second", "--workers", "0", "--up-to", "1")...)
	l.at(t, b.awaitActive(t, "second"))
	b.ctl(t, "volume", "create", "data", "--project", "lab", "--size", "256MiB")
	b.ctl(t, "change", "second", "--add-volume", "data:/data", "--wait")
	if got := b.run(t, l, shellMax, api.FrontendName, "findmnt -no SOURCE /home; findmnt -no SOURCE /data\n"); got != "/dev/xvdb\n/dev/xvdc" {
		t.Errorf("the frontend under Xen has mounted:\n%s", got)
	}
}

// TestLabXenDriver runs the suites of all drivers of machines.
func TestLabXenDriver(t *testing.T) {
	b := &bed{dir: t.TempDir(), began: time.Now()}
	b.startXen(t, nil)
	b.suite(t, "TestXenConforms|TestXenNames", "")
}

// startXen starts a host with two processors. On one, a guest starves vcnd until its host counts as dead, and Xen's
// scripts for two disks and two cards take longer than the 40 s after which libxl kills them.
func (b *bed) startXen(t *testing.T, cards []lab.NIC) *lab.Machine {
	t.Helper()
	m := b.start(t, lab.Config{Name: "host-b", System: api.OSDebian12, Xen: true, MemoryBytes: 3 << 30, CPUs: 2, NICs: cards})
	b.b = labHost(m)
	b.sh(t, b.b, lab.XenStart)
	return m
}

// newXenBed starts a host with QEMU and one under Xen, each with its classes.
func newXenBed(t *testing.T, qemuClasses, xenClasses string) *bed {
	t.Helper()
	b := &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
	deb, store := b.uncompressed(t, b.makePackage(t)), cacheDir("labguest", "slurm-images")
	b.buildImages(t, store, "slurm")
	b.plugCables(t)
	cards := func() []lab.NIC { return []lab.NIC{{Cable: b.trunk}, {Cable: b.public}} }
	m := b.start(t, lab.Config{Name: "host-a", System: api.OSDebian12, MemoryBytes: machineMemory, CPUs: machineCPUs, Disks: []lab.Disk{{SizeBytes: 64 << 30, Cache: "unsafe"}}, NICs: cards()})
	b.a = labHost(m)
	b.giveImages(t, store, m, imagesDir)
	b.unpack(t, m, deb)
	b.unpack(t, b.startXen(t, cards()), deb)
	b.foundSite(t, fmt.Sprintf(confBesideXen, qemuClasses))
	b.joinSecond(t, fmt.Sprintf(confXen, xenClasses))
	b.await(t, bedMax, "the host under Xen to join", func(ctx context.Context) (bool, string) {
		hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
		return len(hosts.Items) == 2 && hosts.Items[1].Hypervisor == "xen", fmt.Sprintf("%v %+v", err, hosts)
	})
	return b
}

// suite runs tests of the package hostops/libvirt on the host under Xen.
func (b *bed) suite(t *testing.T, tests, cluster string) {
	t.Helper()
	ctx, program := bounded(t, suiteMax), filepath.Join(b.dir, "libvirt.test")
	build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-tags=labxen", "-o", program, "vcn/hostops/libvirt")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the driver's tests: %v: %s", err, out)
	}
	f, err := os.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	script := fmt.Sprintf("cat >/tmp/suite; chmod +x /tmp/suite; /tmp/suite -test.v -test.run '%s' -cluster '%s'", tests, cluster)
	if err := b.b.run(ctx, f, os.Stderr, script); err != nil {
		t.Errorf("%s: %v", tests, err)
	}
}
