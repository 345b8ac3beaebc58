//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/hostops/hosttest/libvirtd"
	"vcn/test/testbed"
)

// driftMax is how long after a change of a host its guests work again, or the doctor names the cause.
const driftMax = time.Minute

// drifting is a cluster whose hosts an operator changes.
type drifting struct {
	login
	cluster        api.Reservation
	gateway, store *testbed.Host
	boots          map[string]string
	network        string // the gateway's /etc/network
}

// TestHostsChangeUnderAGuest does to hosts what operators do, without telling vcn.
func TestHostsChangeUnderAGuest(t *testing.T) {
	startHosts(t, oneHostOfEachClass)
	d := &drifting{login: newLogin(t), gateway: bed.Hosts[0], store: bed.Hosts[2], network: t.TempDir()}
	d.shared = connections
	d.installIfupdown(t)
	ctl(t, append([]string{"reserve", "alpha", "--project", "e2e", "--for", "2h", "--rolls", "slurm", "--workers", "1", "--user", "alice", "--key", d.key + ".pub"}, emulated...)...)
	d.cluster = awaitState(t, "alpha", api.StateActive, provisionMax)
	d.boots = d.bootIDs(t, d.cluster)

	need(t, "networking restarts", d.networkingRestarts)
	need(t, "the public bridge stays away", d.bridgeStaysAway)
	need(t, "nftables are flushed", d.nftablesAreFlushed)
	need(t, "libvirtd and the target restart", d.servicesRestart)
	need(t, "a firewall hides the store", d.storeIsHidden)
	need(t, "the gateway gets a new address", func(t *testing.T) {
		changeAddress(t, d.gateway)
		d.goesOn(t)
	})
	need(t, "the store gets a new address", d.storeMoves)
	d.newJobOnEachWorker(t, "alpha")
}

// TestHostCheckCrossesTheNetworks has a real frontend ping its router, and hosts connect to a real target.
func TestHostCheckCrossesTheNetworks(t *testing.T) {
	startHosts(t, oneHostOfEachClass)
	out, err := bed.Vcnctl(bounded(t, provisionMax), "host", "check", "--all", "-o", "json")
	if err != nil || !strings.Contains(out, "a frontend reaches the public router") || !strings.Contains(out, "its store is reached from") {
		t.Errorf("%v: %s", err, out)
	}
}

// oneHostOfEachClass lets each disk and each private packet cross the LAN.
func oneHostOfEachClass(c *testbed.Config) {
	c.Hosts = c.Hosts[:3]
	for i, class := range []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage} {
		c.Hosts[i].Classes = []api.Class{class}
	}
}

// runOnHost runs a script in a host's network namespace, with mounts of its own.
func runOnHost(t *testing.T, h *testbed.Host, script string) string {
	t.Helper()
	out, err := exec.CommandContext(bounded(t, askMax), "ip", "netns", "exec", h.NS, "unshare", "--mount", "sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", h.Name, script, err, out)
	}
	return string(out)
}

// runIfupdown runs a script on the gateway. It sees neither this machine's interfaces, nor its hooks or services.
func (d *drifting) runIfupdown(t *testing.T, script string) {
	t.Helper()
	runOnHost(t, d.gateway, "mount --bind "+d.network+" /etc/network; mkdir -p /etc/network/run; mount --bind /etc/network/run /run\n"+script)
}

// fromDocs returns the part of a page that matches.
func fromDocs(t *testing.T, page, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", page))
	found := regexp.MustCompile(pattern).Find(text)
	if found == nil {
		t.Fatalf("%s has no %s: %v", page, pattern, err)
	}
	return string(found)
}

// installIfupdown hands the gateway's links to ifupdown, with the manual's own lines for the public bridge.
func (d *drifting) installIfupdown(t *testing.T) {
	ours := strings.NewReplacer("eno2", "eth1", "192.0.2.", strings.TrimSuffix(bed.PublicAddress(), "1"))
	stanza := ours.Replace(fromDocs(t, "howto/networks.md", `printf 'auto br-pub.*`))
	route := ours.Replace(fromDocs(t, "howto/networks.md", `(?m)(^ +(up|down) ip .*\n)+`))
	d.runIfupdown(t, fmt.Sprintf(`cd /etc/network
mkdir interfaces.d if-pre-up.d if-up.d if-down.d if-post-down.d /run/network
for phase in pre-up down post-down; do ln -s /lib/bridge-utils/ifupdown.sh if-$phase.d/bridge; done
printf 'source /etc/network/interfaces.d/*\nauto eth0\niface eth0 inet static\n address %s/24\n' >interfaces
%s
echo '%s' >>interfaces.d/br-pub
ip link del br-pub; ip rule del lookup 22; ip addr flush dev eth0
ifup -a`, d.gateway.Address, stanza, route))
	awaitHosts(t)
}

// goesOn waits until both nodes use their networks and disks, and checks that neither has restarted.
func (d *drifting) goesOn(t *testing.T) {
	t.Helper()
	began := time.Now()
	ctx := bounded(t, driftMax)
	err := testbed.Wait(ctx, driftMax, "the nodes to work", func() (bool, string) {
		out, err := d.shell(ctx, "alpha", d.cluster.Nodes[1].Name, "echo flushed | tee record >/var/tmp/record && sync record /var/tmp/record\n").CombinedOutput()
		return err == nil, fmt.Sprintf("%v: %s", err, out)
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the nodes work after %s", time.Since(began).Round(time.Second))
	awaitWhole(t, "alpha")
	if now := d.bootIDs(t, d.cluster); !maps.Equal(now, d.boots) {
		t.Fatalf("a node has restarted: %v, then %v", d.boots, now)
	}
}

// awaitFinding waits until the doctor names a cause, and the frontend is not ready.
func awaitFinding(t *testing.T, cause string) {
	t.Helper()
	began := time.Now()
	until(t, driftMax, "the doctor to say "+cause, func(ctx context.Context) (bool, string) {
		out, _ := bed.Vcnctl(ctx, "doctor", "-o", "json") // it fails if it finds something
		return strings.Contains(out, cause) && must[api.Reservation](t, "show", "alpha").Nodes[0].State != "ready", out
	})
	t.Logf("the doctor names it after %s", time.Since(began).Round(time.Second))
}

// awaitRepairs waits for a number of events of repairs that have a text.
func awaitRepairs(t *testing.T, want int, text string) {
	t.Helper()
	until(t, driftMax, fmt.Sprintf("%d repairs with %q", want, text), func(context.Context) (bool, string) {
		var found []string
		for _, e := range events(t, "alpha") {
			if e.Kind == "node.repaired" && strings.Contains(e.Message, text) {
				found = append(found, e.Message)
			}
		}
		return len(found) == want, fmt.Sprint(found)
	})
}

func (d *drifting) networkingRestarts(t *testing.T) {
	d.runIfupdown(t, "ifdown -a --exclude=lo; ifup -a") // as networking.service does
	d.goesOn(t)
	awaitRepairs(t, 1, "connected to br-pub")
	if out := runOnHost(t, d.gateway, "ip -6 addr show dev br-pub"); out != "" {
		t.Errorf("the host has an IPv6 address in the public network: %s", out)
	}
}

func (d *drifting) bridgeStaysAway(t *testing.T) {
	d.runIfupdown(t, "ifdown br-pub")
	awaitFinding(t, "the bridge br-pub is missing")
	d.hangUp(t) // TCP has backed off by now
	d.runIfupdown(t, "ifup br-pub")
	d.goesOn(t)
	awaitRepairs(t, 2, "connected to br-pub")
}

func (d *drifting) nftablesAreFlushed(t *testing.T) {
	runOnHost(t, d.gateway, "nft flush ruleset")
	until(t, driftMax, "the rule that fences nodes", func(context.Context) (bool, string) {
		out := runOnHost(t, d.gateway, "nft list ruleset")
		return strings.Contains(out, "@leased drop"), out
	})
	d.goesOn(t)
}

func (d *drifting) servicesRestart(t *testing.T) {
	dir := filepath.Join(d.gateway.Dir, "libvirt")
	if err := libvirtd.StopDir(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	if _, err := libvirtd.Start(t.Context(), libvirtd.Config{Netns: "/run/netns/" + d.gateway.NS, Dir: dir}); err != nil {
		t.Fatal(err)
	}
	targets := d.store.Targets()
	if len(targets) != 1 {
		t.Fatalf("the store has the targets %v", targets)
	}
	if err := syscall.Kill(targets[0], syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	d.goesOn(t)
}

func (d *drifting) storeIsHidden(t *testing.T) {
	runOnHost(t, d.store, `nft 'add table inet site; add chain inet site in { type filter hook input priority 0; }; add rule inet site in tcp dport 3260 drop'`)
	awaitFinding(t, "cannot reach the portal "+d.store.Address)
	out, err := bed.Vcnctl(bounded(t, askMax), "host", "check", d.store.Name, "--quick", "-o", "json")
	if err == nil || !strings.Contains(out, "cannot be reached from") {
		t.Errorf("the check of the store: %v: %s", err, out)
	}
	runOnHost(t, d.store, "nft flush ruleset")
	d.goesOn(t)
}

// changeAddress gives a host another address of its LAN, as docs/howto/lost-host.md says.
func changeAddress(t *testing.T, h *testbed.Host) {
	old := h.Address
	h.Address += "0"
	runOnHost(t, h, fmt.Sprintf("ip addr del %s/24 dev eth0; ip addr add %s/24 dev eth0", old, h.Address))
	if err := h.Reconfigure(t.Context(), func(c *config.Config) { c.Address = h.Address }); err != nil {
		t.Fatal(err)
	}
	contexts, err := os.ReadFile(bed.ContextFile())
	if err == nil {
		err = os.WriteFile(bed.ContextFile(), []byte(strings.ReplaceAll(string(contexts), old+":", h.Address+":")), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (d *drifting) storeMoves(t *testing.T) {
	began := time.Now()
	changeAddress(t, d.store)
	awaitRepairs(t, len(d.cluster.Nodes), "to "+d.store.Address+":3260")
	t.Logf("the nodes restart after %s", time.Since(began).Round(time.Second))
	awaitWhole(t, "alpha")
	t.Logf("they are ready after %s", time.Since(began).Round(time.Second))
	d.hangUp(t)
	if got := d.run(t, askMax, "alpha", d.cluster.Nodes[1].Name, "cat record /var/tmp/record\n"); got != "flushed\nflushed\n" {
		t.Errorf("the disks have %q", got)
	}
}
