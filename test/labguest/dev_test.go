//go:build labguest && labinstall

package labguest

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/hostops/images"
	"vcn/rolls"
	"vcn/test/lab"
)

const (
	trialMemory = 4 << 30
	trialCache  = "/srv/trial"
	// trialStepMax is for one step there, such as installing a hundred packages.
	trialStepMax = 15 * time.Minute
)

// newServer starts a server with Debian alone, in a network with a mirror of packages. Its second disk has the
// images of the smallest cluster.
func (b *bed) newServer(t *testing.T) *host {
	t.Helper()
	store := cacheDir("labguest", "slurm")
	b.buildImages(t, store, rolls.Debian12, "slurm")
	ctx := bounded(t, bedMax)
	b.trunk = lab.CableFor(t, 0)
	here := netip.MustParsePrefix(trunkHere + "/24")
	if err := b.trunk.Address(ctx, here.String()); err != nil {
		t.Fatal(err)
	}
	sources, options := lab.SitePackages(t, b.trunk, here, images.NewHostSystem())
	m := b.start(t, lab.Config{Name: "server", Server: true, MemoryBytes: trialMemory, CPUs: machineCPUs,
		Disks: []lab.Disk{{SizeBytes: imagesDisk}}, NICs: []lab.NIC{{Cable: b.trunk}}})
	h := labHost(m)
	b.giveImages(t, store, m, trialCache+"/images")
	for path, text := range map[string]string{
		"/etc/apt/sources.list":           sources,
		"/etc/apt/apt.conf.d/50site":      options,
		"/etc/resolv.conf":                "nameserver " + trunkHere + "\n",
		"/etc/network/interfaces.d/trunk": "auto eth0\niface eth0 inet static\n\taddress " + hostA + "/24\n\tgateway " + trunkHere + "\n",
	} {
		if err := h.put(ctx, text, path); err != nil {
			t.Fatal(err)
		}
	}
	b.sh(t, h, "ifup eth0")
	return h
}

// TestATrialOnANewServerLeavesNothingBehind does on a server with Debian alone what docs/howto/install.md says about
// trying vcn.
func TestATrialOnANewServerLeavesNothingBehind(t *testing.T) {
	b := &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
	deb := b.makePackage(t)
	h := b.newServer(t)
	b.install(t, h, deb)
	const links = "ls /sys/class/net; ip -4 route"
	before := b.sh(t, h, links)

	b.sh(t, h, "modprobe kvm_amd") // the lab's kernels do not load KVM by themselves
	b.sh(t, h, "setsid vcnd dev --cache "+trialCache+" >/root/dev.log 2>&1 &")
	b.await(t, askMax, "vcnd dev to say how to go on", func(ctx context.Context) (bool, string) {
		said, err := b.try(ctx, h, "cat /root/dev.log; pgrep -f 'vcn[d] dev' >/dev/null || echo it has ended")
		if strings.Contains(said, "it has ended") {
			t.Fatalf("vcnd dev: %s", said)
		}
		return strings.Contains(said, "Ctrl-C"), fmt.Sprint(said, err)
	})
	b.say("vcnd dev answers")
	b.slowly(t, h, "ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519 && vcnctl --context dev reserve lab --project dev --workers 1 --for 2h --os debian-12 --rolls slurm --wait")
	b.say("the first cluster can be used")
	if out := b.slowly(t, h, "vcnctl --context dev ssh lab -- srun hostname"); !strings.HasSuffix(out, "compute-0") {
		t.Errorf("the job printed %q", out)
	}
	b.say("a job has run")
	b.slowly(t, h, "vcnctl --context dev host check --all --quick")
	b.slowly(t, h, "vcnd dev --stop; test ! -e /var/lib/vcn-dev; rm -rf /root/.ssh/* /root/dev.log "+trialCache+"/cache")
	b.say("the trial has ended")
	b.slowly(t, h, "apt-get purge -y vcn")
	if after := b.sh(t, h, links); after != before {
		t.Errorf("links and routes were\n%s\nand are\n%s", before, after)
	}
	if left := b.sh(t, h, traces); left != "" {
		t.Errorf("of vcn there is still\n%s", left)
	}
}

// traces lists all that has vcn's name on a server, and guests. It leaves out the test's own cache of images.
const traces = `find / /run /tmp /dev/shm -xdev -path ` + trialCache + ` -prune -o -iname '*vcn*' -print
{ getent passwd; getent group; nft list ruleset; iptables-save; virsh -q list --all; virsh -q net-list --all; virsh -q secret-list; } | grep -i vcn || true
systemctl list-units --all --no-legend '*vcn*' || true
pgrep -l 'vcn|qemu-system' || true`

// slowly is sh for what takes minutes there.
func (b *bed) slowly(t *testing.T, h *host, script string) string {
	t.Helper()
	out, err := b.try(bounded(t, trialStepMax), h, script)
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return out
}

// install installs vcn's package with what it depends on, as an operator does.
func (b *bed) install(t *testing.T, h *host, deb string) {
	t.Helper()
	f, err := os.Open(deb)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := h.run(bounded(t, askMax), f, io.Discard, "cat >/tmp/vcn.deb"); err != nil {
		t.Fatal(err)
	}
	b.slowly(t, h, "export DEBIAN_FRONTEND=noninteractive; apt-get update\n"+
		operatorTypes(t, section{"three-servers.md", "Install the package"}, 0, "./vcn_*.deb", "-q -y /tmp/vcn.deb")+"rm /tmp/vcn.deb")
	b.say("vcn is installed")
}
