//go:build labguest && labxen

package labguest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/internal/qemupath"
	"vcn/test/lab"
	"vcn/test/testbed"
)

const (
	xenSubnet  = 37
	xenAddress = "198.18.37.2"
)

const confXen = `classes: [%s]
network: {driver: vxlan, publicBridge: br-pub}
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
	b := newXenBed(t, "compute", api.ClassGateway, api.ClassStorage)
	l := b.newLogin(t)
	reserve := reserveUnderXen(l.key)
	if _, err := b.vcnctl(bounded(t, askMax), append(reserve, "limited", "--limits", "iops=100")...); err == nil || !strings.Contains(err.Error(), "not paravirtual") {
		t.Errorf("a worker with a limit of its disk: %v", err)
	}
	b.ctl(t, append(reserve, "mixed")...)
	l.at(t, b.awaitActive(t, "mixed"))
	if got := b.run(t, l, shellMax, api.FrontendName, "systemd-detect-virt; srun -Q sh -c 'hostname; systemd-detect-virt'\n"); got != "qemu\ncompute-0\nxen" && got != "kvm\ncompute-0\nxen" {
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
	b := newXenBed(t, "compute, gateway", api.ClassStorage)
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

// startXen starts the second machine as the first domain of Xen.
func (b *bed) startXen(t *testing.T, cards []lab.NIC) *lab.Machine {
	t.Helper()
	m := b.start(t, lab.Config{Name: "host-b", System: api.OSDebian12, Xen: true, MemoryBytes: 3 << 30, CPUs: machineCPUs, NICs: cards})
	b.b = labHost(m)
	b.sh(t, b.b, lab.XenStart)
	return m
}

// newXenBed starts a host under Xen and one with QEMU, each with its classes.
func newXenBed(t *testing.T, xenClasses string, qemuClasses ...api.Class) *bed {
	t.Helper()
	b := &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
	deb, store := b.uncompressed(t, b.makePackage(t)), cacheDir("labguest", "slurm-images")
	b.buildImages(t, store, "slurm")
	site := b.startTestbed(t, store, qemuClasses)
	b.trunk, b.public = cableAt(t, site.MachineLink(), site.MachineAddress()), cableAt(t, site.PublicLink(), site.PublicAddress())
	b.unpack(t, b.startXen(t, []lab.NIC{{Cable: b.trunk}, {Cable: b.public}}), deb)
	b.joinSecond(t, site.Hosts[0].Address, xenAddress, fmt.Sprintf(confXen, xenClasses))
	b.await(t, bedMax, "the host under Xen to join", func(ctx context.Context) (bool, string) {
		hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
		return slices.ContainsFunc(hosts.Items, func(h api.Host) bool { return h.Hypervisor == "xen" }), fmt.Sprintf("%v %+v", err, hosts)
	})
	return b
}

// startTestbed runs the host with QEMU in a namespace of this machine. docs/design/testing.md says why.
func (b *bed) startTestbed(t *testing.T, store string, classes []api.Class) *testbed.Testbed {
	t.Helper()
	dir := cacheDir("labxen")
	site, err := testbed.New(testbed.Config{
		Name: "vcnx", Dir: dir, Subnet: xenSubnet, Bin: b.bin, Golden: store, Images: filepath.Join(dir, "images"), ImageCache: cacheDir("cache"),
		Hosts:     []testbed.HostConfig{{Classes: classes, CPUs: 2, Memory: 4 * api.GiB}},
		Configure: func(c *config.Config) { c.Network.Driver = "vxlan" },
	})
	if err = errors.Join(err, qemupath.Mkdir(cacheDir())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			log, err := os.ReadFile(filepath.Join(site.Hosts[0].Dir, "vcnd.log"))
			kept := filepath.Join(lab.LogsDir(), t.Name(), "host1.log")
			if err := errors.Join(err, os.MkdirAll(filepath.Dir(kept), 0o755), os.WriteFile(kept, log, 0o644)); err != nil {
				t.Logf("keep the log of host1: %v", err)
			}
		}
		if err := errors.Join(site.Down(context.WithoutCancel(t.Context())), os.RemoveAll(dir)); err != nil {
			t.Error(err)
		}
	})
	_, err = site.Up(bounded(t, bedMax))
	if err = errors.Join(err, os.Symlink(site.ContextFile(), filepath.Join(b.dir, "vcnctl.yaml"))); err != nil {
		t.Fatal(err)
	}
	return site
}

// cableAt returns a cable that takes this machine's place on a network of the testbed.
func cableAt(t *testing.T, name, address string) *lab.Cable {
	t.Helper()
	link, err := net.InterfaceByName(name)
	if err != nil {
		t.Fatal(err)
	}
	ctx, c := bounded(t, askMax), lab.CableFor(t, link.MTU)
	if err := errors.Join(c.Take(ctx, name), c.Address(ctx, address+"/24")); err != nil {
		t.Fatal(err)
	}
	return c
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
