//go:build labguest && labxen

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

const confXen = `classes: [%s]
network: {driver: vxlan, publicBridge: br-pub}
initiator: kernel
capacity: {cpus: 2}
workerDelay: 0s
`

// xenSite is a host under Xen beside one with QEMU.
type xenSite struct {
	host, nodes rolls.System // the systems of the host under Xen, and of the cluster
	xenClasses  string
	qemuClasses []api.Class
}

// TestLabXenWorker has a frontend under QEMU and a worker under Xen. The worker's system is newer than its host's.
func TestLabXenWorker(t *testing.T) {
	site := xenSite{rolls.Debian12, rolls.Debian13, "compute", []api.Class{api.ClassGateway, api.ClassStorage, api.ClassCompute}}
	b := newXenBed(t, site)
	before := b.xenThings(t)
	l := b.reserveOn(t, site, "mixed")
	if got := b.run(t, l, shellMax, api.FrontendName, "srun -Q sh -c 'hostname; systemd-detect-virt'\n"); got != worker+"\nxen" {
		t.Fatalf("a job says:\n%s", got)
	}
	b.ctl(t, "user", "add", "mixed", "bob", "--key", l.key+".pub")
	if got := b.run(t, l, shellMax, worker, "id -un bob\n"); got != "bob" {
		t.Errorf("the worker says of the new user: %s", got)
	}
	if got := b.ctl(t, "node", "console", "mixed", worker); !strings.Contains(got, "vcn: ready "+worker) {
		t.Errorf("the worker's console has:\n%s", got)
	}
	b.ctl(t, "node", "restart", "mixed", worker, "--wait")
	b.say("the worker has run a job, got a user, and restarted")

	status, err := query[api.Status](bounded(t, askMax), b, "status")
	if err != nil {
		t.Fatal(err)
	}
	b.sh(t, b.b, "systemctl stop vcnd")
	b.suite(t, b.b, "labxen", "-test.run TestXenGuests -cluster "+status.ClusterID)
	b.sh(t, b.b, "systemctl start vcnd")
	b.await(t, bedMax, "vcnd to start the worker that it finds off", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, b, "show", "mixed")
		return err == nil && b.node(t, r, worker).State == "ready", fmt.Sprintf("%v %+v", err, r.Nodes)
	})
	b.drainXen(t, l)
	b.await(t, endedMax, "the drained host to be as it was:\n"+before, func(context.Context) (bool, string) {
		now := b.xenThings(t)
		return now == before, now
	})
}

// drainXen drains the host under Xen while a job runs there. The job ends only after Slurm has been told of the drain.
func (b *bed) drainXen(t *testing.T, l *login) {
	t.Helper()
	b.run(t, l, shellMax, api.FrontendName, `sbatch -Q --no-requeue -o drained --wrap 'echo begun; until sinfo -ho %T | grep -q drain; do sleep 2; done; sleep 10; systemd-detect-virt'
until [ -s drained ]; do sleep 1; done
`)
	d, err := query[api.Drain](bounded(t, askMax), b, "host", "drain", b.b.Name(), "--dry-run")
	if err != nil || len(d.Nodes) != 1 || !d.Nodes[0].Moves || d.Nodes[0].Live || !strings.Contains(d.Nodes[0].Why, "paravirtual") {
		t.Errorf("the plan of the drain: %+v, %v", d, err)
	}
	if out, err := b.vcnctl(bounded(t, endedMax), "host", "drain", b.b.Name(), "--reason", "a fan is loud", "--wait"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := b.run(t, l, shellMax, api.FrontendName, "cat drained; srun -Q sh -c 'ls /dev/*vda; id -un bob'\n"); got != "begun\nxen\n/dev/vda\nbob" {
		t.Errorf("the job during the drain and a job after it say:\n%s", got)
	}
	b.say("the worker has finished its job, and goes on under QEMU")
}

// xenThings returns what nodes leave on the host under Xen while they live.
func (b *bed) xenThings(t *testing.T) string {
	t.Helper()
	return b.things(t, b.b) + b.sh(t, b.b, "xl list | cut -d' ' -f1; pgrep -c qemu-system; ls /run/vcn-xen 2>/dev/null || true")
}

// TestLabXenFrontend has a frontend under Xen. Its system is older than its host's.
func TestLabXenFrontend(t *testing.T) {
	site := xenSite{rolls.Debian13, rolls.Debian12, "compute, gateway", []api.Class{api.ClassStorage}}
	b := newXenBed(t, site)
	// A lab machine neither boots nor powers off as a server does, so only the order of the units is checked.
	b.sh(t, b.b, "systemctl show -P After libvirtd | grep -w xen.service; systemctl show -P Before libvirtd | grep -w virt-guest-shutdown.target")
	l := b.reserveOn(t, site, "second", "--workers", "0", "--up-to", "1")
	if _, err := b.vcnctl(bounded(t, askMax), "reserve", "limited", "--project", "lab", "--for", "1h", "--key", l.key+".pub", "--limits", "iops=100"); err == nil || !strings.Contains(err.Error(), "not paravirtual") {
		t.Errorf("a worker with a limit of its disk: %v", err)
	}
	b.ctl(t, "volume", "create", "data", "--project", "lab", "--size", "256MiB")
	b.ctl(t, "change", "second", "--add-volume", "data:/data", "--wait")
	if got := b.run(t, l, shellMax, api.FrontendName, "findmnt -no SOURCE /home; findmnt -no SOURCE /data\n"); got != "/dev/xvdb\n/dev/xvdc" {
		t.Errorf("the frontend under Xen has mounted:\n%s", got)
	}
	const forges = `read -r _ _ gateway _ card _ < <(ip route show default)
forged=${gateway%.*}.250
sudo ip address add $forged/32 dev $card
sudo nft flush ruleset # NAT would put the own address back
ping -c 1 -w 60 $gateway >/dev/null && echo own address passes
ping -c 3 -w 10 -I $forged $gateway >/dev/null || echo forged address is dropped
`
	if got := b.run(t, l, shellMax, api.FrontendName, forges); got != "own address passes\nforged address is dropped" {
		t.Errorf("root on the frontend pings the public network:\n%s", got)
	}
}

// TestLabXenDriver runs the suites of all drivers of machines, under the Xen of each system.
func TestLabXenDriver(t *testing.T) {
	for _, system := range []rolls.System{rolls.Debian12, rolls.Debian13} {
		t.Run(system.String(), func(t *testing.T) {
			b := &bed{dir: t.TempDir(), began: time.Now()}
			b.startXen(t, system, nil)
			b.suite(t, b.b, "labxen", "-test.run 'TestXenConforms|TestXenNames'")
		})
	}
}

// startXen starts the second machine as the first domain of Xen.
func (b *bed) startXen(t *testing.T, system rolls.System, cards []lab.NIC) *lab.Machine {
	t.Helper()
	m := b.start(t, lab.Config{Name: "host-b", System: system.String(), Xen: true, MemoryBytes: 3 << 30, CPUs: machineCPUs, NICs: cards})
	b.b = labHost(m)
	b.sh(t, b.b, lab.XenStart)
	return m
}

// newXenBed starts both hosts of a site.
func newXenBed(t *testing.T, s xenSite) *bed {
	t.Helper()
	b := &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
	deb := b.uncompressed(t, b.makePackage(t))
	site := b.startTestbed(t, b.buildSlurmImages(t, s.nodes), testbed.HostConfig{Classes: s.qemuClasses, CPUs: 2, Memory: 4 * api.GiB})
	b.unpack(t, b.startXen(t, s.host, []lab.NIC{{Cable: b.trunk}, {Cable: b.public}}), deb)
	b.joinSecond(t, site.Hosts[0].Address, besideTestbed, fmt.Sprintf(confXen, s.xenClasses))
	b.await(t, bedMax, "the host under Xen to join", func(ctx context.Context) (bool, string) {
		hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
		return slices.ContainsFunc(hosts.Items, func(h api.Host) bool { return h.Hypervisor == "xen" }), fmt.Sprintf("%v %+v", err, hosts)
	})
	return b
}

// reserveOn reserves a cluster with Slurm, and returns alice's login when it is active.
func (b *bed) reserveOn(t *testing.T, s xenSite, name string, flags ...string) *login {
	t.Helper()
	l := b.newLogin(t)
	b.ctl(t, append([]string{"reserve", name, "--project", "lab", "--os", s.nodes.String(), "--rolls", "slurm", "--for", "8h", "--home", "256MiB",
		"--user", "alice", "--key", l.key + ".pub"}, flags...)...)
	l.at(t, b.awaitActive(t, name))
	return l
}
