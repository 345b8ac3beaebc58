//go:build labguest

package labguest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops/openiscsi"
	"vcn/test/lab"
	"vcn/test/testbed"
	"vcn/test/tutorial"
)

const confA = `address: ` + hostA + `
classes: [storage, compute]
storage: {driver: lvm, volumeGroup: ` + groupName + `}
network: {driver: vlan}
initiator: kernel
images: {dir: ` + imagesDir + `}
capacity: {cpus: 3} # room for the frontend, when the other host is drained
workerDelay: 0s
`

// noBuildsAhead spares emulated hosts the catalogue's images, which would take them hours.
const noBuildsAhead = "catalogue: {buildImages: false}\n"

// Cards of the second host. Its processor is emulated: what is slow there is left out.
const (
	trunkMAC  = "52:54:00:77:00:02"
	publicMAC = "52:54:00:77:01:02"
	leased    = "10.77.0.200" // by the site's DHCP server, while it installs itself
	kernel    = "console=ttyS0 mitigations=off no_timer_check"
)

const publicBridge = "ip link add br-pub type bridge forward_delay 0 && ip link set eth1 master br-pub up && ip link set br-pub up"

// The sections of the manual that the lab's operator follows.
var (
	ownConfiguration = section{"../howto/install.md", "Configure a host yourself"}
	firstProject     = section{"three-servers.md", "Let others in"}
	taggedVLANs      = section{"../howto/networks.md", "A new site with public addresses and tagged VLANs"}
)

type section struct{ page, heading string }

// operatorTypes returns a block of the manual, with these replacements, as a script in root's home.
func operatorTypes(t *testing.T, s section, n int, pairs ...string) string {
	t.Helper()
	return "export HOME=/root; cd\n" + tutorial.Read(t, s.page).With(t, pairs...).Block(t, s.heading, n)
}

// foundSite makes the first machine a host.
func (b *bed) foundSite(t *testing.T, conf string) {
	t.Helper()
	// QEMU emulates AMD's virtualisation too, and the lab's kernels do not load KVM
	// by themselves: docs/design/testing.md says why.
	b.sh(t, b.a, "ip addr add "+hostA+"/24 dev eth0 && ip link set eth0 up && modprobe kvm_amd && "+publicBridge)
	if err := b.a.put(bounded(t, askMax), noBuildsAhead+conf, "/etc/vcn/vcnd.yaml"); err != nil {
		t.Fatal(err)
	}
	b.sh(t, b.a, operatorTypes(t, ownConfiguration, 1,
		"--vlans 100-199", fmt.Sprintf("--expect 1 --vlans %d-%d", vlanFirst, vlanLast), "192.0.2", publicNet))
	token := strings.TrimSpace(b.sh(t, b.a, "cat "+tokenPath))
	b.await(t, bedMax, "host-a to answer", func(ctx context.Context) (bool, string) {
		_, err := b.vcnctl(ctx, "context", "add", "lab", "--host", "https://"+hostA+":7443", "--host", "https://"+hostB+":7443", "--token", token)
		return err == nil, fmt.Sprint(err)
	})
	b.say("host-a answers")
	b.ctl(t, "project", "create", "lab")
}

// formHosts makes a site of both machines.
func (b *bed) formHosts(t *testing.T) {
	t.Helper()
	ctx := bounded(t, bedMax)
	b.sh(t, b.a, "vgcreate -q "+groupName+" /dev/disk/by-id/virtio-spare1")
	conf := confA
	if *installs {
		conf += "install: {interface: eth0}\n"
	}
	b.foundSite(t, conf)
	if *installs {
		b.installSecond(t)
	} else {
		b.sh(t, b.b, "modprobe kvm_amd")
		b.joinSecond(t, hostA, hostB, confB)
	}
	// What vcnd says in its log that the operator should do where guests' disks are attached.
	if err := b.b.put(ctx, "devices {\n"+openiscsi.LVMFilter+"\n}\n", "/etc/lvm/lvmlocal.conf"); err != nil {
		t.Fatal(err)
	}
	b.await(t, bedMax, "both hosts to be there", func(ctx context.Context) (bool, string) {
		st, err := query[api.Status](ctx, b, "status")
		return err == nil && !st.Forming && st.Leader != "" && st.HostsAlive == 2, fmt.Sprintf("%v %+v", err, st)
	})
	b.say("host-b has joined")
	b.sh(t, b.a, operatorTypes(t, ownConfiguration, 2, "10.0.0.1", hostA))
	if said := b.sh(t, b.a, operatorTypes(t, firstProject, 0)); !strings.Contains(said, "send this link to ana") {
		t.Errorf("the first project's manager gets no link:\n%s", said)
	}
	// The lab has no images with Slurm, and reaches no source of packages.
	if said := b.sh(t, b.a, operatorTypes(t, taggedVLANs, 1, "check --all", "check --all --quick")); !strings.Contains(said, "Passed: host-a, host-b") {
		t.Errorf("the hosts do not pass their check:\n%s", said)
	}
	hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
	if h := hosts.Items; err != nil || len(h) != 2 || h[0].System != *systemA || h[1].System != *systemB {
		t.Errorf("the hosts are %+v, %v; want %s and %s", h, err, *systemA, *systemB)
	}
}

const confB = `classes: [gateway]
capacity: {cpus: 2} # the frontend has two cores, because QEMU 10 gives those another flag than QEMU 7.2
network: {driver: vlan, publicBridge: br-pub}
initiator: kernel
workerDelay: 0s
`

// joinSecond makes a member of the second machine, at an address beside the first host's.
func (b *bed) joinSecond(t *testing.T, first, address, conf string) {
	t.Helper()
	ctx := bounded(t, askMax)
	b.sh(t, b.b, "ip addr add "+address+"/24 dev eth0 && ip link set eth0 up && "+publicBridge)
	join, err := query[api.Token](ctx, b, "token", "create", "--kind", "join", "--for", "1h")
	if err = errors.Join(err, b.b.put(ctx, "address: "+address+"\n"+noBuildsAhead+conf, "/etc/vcn/vcnd.yaml"), b.b.put(ctx, join.Secret+"\n", joinPath)); err != nil {
		t.Fatal(err)
	}
	b.sh(t, b.b, operatorTypes(t, ownConfiguration, 3, "10.0.0.1", first, "vcnd-target vcnd", "vcnd"))
}

// installSecond has the second machine install itself from the first.
func (b *bed) installSecond(t *testing.T) {
	t.Helper()
	key := filepath.Join(b.dir, "operator")
	if out, err := exec.CommandContext(bounded(t, askMax), "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "operator", "-f", key).CombinedOutput(); err != nil {
		t.Fatalf("make the operator's key: %v: %s", err, out)
	}
	lab.SiteDHCP(t, b.trunk, netip.MustParsePrefix(trunkHere+"/24"), netip.MustParsePrefix(leased+"/24"))
	b.await(t, askMax, "host-a to take an order", func(ctx context.Context) (bool, string) { // it has just begun, and may not be known yet
		_, err := b.vcnctl(ctx, "host", "install", trunkMAC, "--no-wait", "--name", "host-b", "--classes", "gateway", "--public", publicMAC, "--address", hostB+"/24",
			"--key", key+".pub", "--kernel", kernel)
		return err == nil, fmt.Sprint(err)
	})
	began := time.Now()
	m := lab.BareFor(t, lab.BareConfig{Name: "host-b", Firmware: *firmware, MemoryBytes: machineMemory, CPUs: machineCPUs, DiskBytes: bareDisk,
		NICs: []lab.NIC{{Cable: b.trunk, MAC: trunkMAC}, {Cable: b.public, MAC: publicMAC}}})
	said := ""
	b.await(t, installMax, "host-b to install itself", func(ctx context.Context) (bool, string) {
		list, err := query[api.List[api.Install]](ctx, b, "host", "install", "--list")
		if err != nil || len(list.Items) != 1 {
			return false, fmt.Sprintf("%v %+v", err, list)
		}
		i := list.Items[0]
		if now := strings.TrimSpace(i.State + " " + i.Message); now != said {
			said = now
			b.say("host-b: %s", now)
		}
		return i.State == api.InstallJoined, said
	})
	t.Logf("host-b, with %s, is a host %.0f s after it was switched on", *firmware, time.Since(began).Seconds())
	b.b = b.sshHost(t, m.Name(), hostB, key)
	t.Cleanup(func() {
		if t.Failed() {
			b.keepGuests(t, b.b)
		}
	})
}

// await waits for a condition. It asks less often as time passes, because each TLS handshake takes CPU time from the nested
// guests of an emulated host.
func (b *bed) await(t *testing.T, limit time.Duration, what string, ok func(context.Context) (bool, string)) {
	t.Helper()
	ctx := bounded(t, limit+askMax)
	const pauseMin, pauseMax = 500 * time.Millisecond, 10 * time.Second
	for began := time.Now(); ; time.Sleep(min(pauseMin+time.Since(began)/20, pauseMax)) {
		done, seen := ok(ctx)
		if done {
			return
		}
		if time.Since(began) > limit || ctx.Err() != nil {
			t.Fatalf("waited %v in vain for %s: %s", limit, what, seen)
		}
	}
}

// query runs vcnctl and reads its JSON.
func query[T any](ctx context.Context, b *bed, args ...string) (v T, err error) {
	out, err := b.vcnctl(ctx, append(args, "-o", "json")...)
	if err != nil {
		return v, err
	}
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		return v, fmt.Errorf("read what vcnctl %s said: %w", args[0], err)
	}
	return v, nil
}

// login is a user's key, and where its cluster is.
type login struct {
	key, pub, known, address string
	shared                   *testbed.Connections
}

func (b *bed) newLogin(t *testing.T) *login {
	t.Helper()
	l := &login{key: filepath.Join(b.dir, "alice"), known: filepath.Join(b.dir, "known_hosts")}
	if out, err := b.public.Command(bounded(t, askMax), "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "alice", "-f", l.key).CombinedOutput(); err != nil {
		t.Fatalf("make alice's key: %v: %s", err, out)
	}
	pub, err := os.ReadFile(l.key + ".pub")
	if err != nil {
		t.Fatal(err)
	}
	l.pub = strings.TrimSpace(string(pub))
	if l.shared, err = testbed.NewConnections(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.shared.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// at notes a cluster's frontend and its host key.
func (l *login) at(t *testing.T, r api.Reservation) {
	t.Helper()
	if r.Frontend == nil {
		t.Fatalf("%s has no frontend", r.Name)
	}
	l.address = r.Frontend.Address
	if err := os.WriteFile(l.known, fmt.Appendf(nil, "%s %s\n", l.address, r.Frontend.HostKey), 0o600); err != nil {
		t.Fatal(err)
	}
}

// run runs a script as alice on the frontend, or from there on a worker.
func (b *bed) run(t *testing.T, l *login, limit time.Duration, node, script string) string {
	t.Helper()
	out, err := b.shell(bounded(t, limit), l, node, script)
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", node, script, err, out)
	}
	return out
}

func (b *bed) shell(ctx context.Context, l *login, node, script string) (string, error) {
	args := append([]string{"ssh", "-i", l.key, "-o", "UserKnownHostsFile=" + l.known, "-o", "StrictHostKeyChecking=yes", "-o", "BatchMode=yes",
		"-o", "ConnectTimeout=120", "alice@" + l.address}, l.shared.FromHere()...)
	if node != api.FrontendName {
		args = append(append(args, "ssh", node), l.shared.FromNode()...)
	}
	cmd := b.public.Command(ctx, append(args, "bash", "-eus")...)
	cmd.Stdin = strings.NewReader(script)
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}
