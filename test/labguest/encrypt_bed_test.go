//go:build labguest && labencrypt

package labguest

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/rolls"
	"vcn/test/lab"
	"vcn/test/tutorial"
)

const (
	vaultSpare  = 1 // the spare disk that gets encrypted
	vaultDevice = "/dev/disk/by-id/virtio-spare1"
	oldDevice   = "/dev/disk/by-id/virtio-spare2" // of a store on LVM that is not encrypted yet
	oldDisk     = 512 << 20
)

// confEncrypted keeps the worker from starting, because one nested guest is enough.
const confEncrypted = `address: ` + hostA + `
classes: [gateway, compute, storage]
network: {publicBridge: br-pub}
images: {dir: ` + imagesDir + `}
capacity: {cpus: 2}
workerDelay: 24h
`

// encryptSetup makes the networks, KVM and the images come back at each boot. The timers only cost time.
const encryptSetup = `cat >/etc/network/interfaces.d/site <<EOF
auto eth0 eth1
iface eth0 inet static
	address ` + hostA + `/24
iface eth1 inet manual
	up ` + publicBridge + `
	up modprobe kvm_amd
EOF
ifup eth0 eth1
echo '/dev/disk/by-id/virtio-spare0 ` + imagesDir + ` ext4 x-systemd.device-timeout=infinity' >>/etc/fstab
systemctl -q disable --now apt-daily.timer apt-daily-upgrade.timer`

// encryptBed is one server with Debian's defaults and the package, and a Tang server in its network.
type encryptBed struct {
	*bed
	machine    *lab.Machine
	tang       *tang
	page       tutorial.Page
	tokenFile  string
	passphrase string
}

func newEncryptBed(t *testing.T) *encryptBed {
	t.Helper()
	b := &encryptBed{
		bed:  &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()},
		page: tutorial.Read(t, "../howto/host-storage.md"),
	}
	deb := b.uncompressed(t, b.makePackage(t))
	store := cacheDir("labguest", "images")
	b.buildImages(t, store, rolls.Debian12)
	b.plugCables(t)
	b.tang = startTang(t, b.trunk)
	b.machine = b.start(t, lab.Config{
		Name: "host-a", System: *systemA, Server: true, Packages: append(hostPackages(t), b.packages(t)...), Reboots: true,
		MemoryBytes: machineMemory, CPUs: machineCPUs, Disks: []lab.Disk{{SizeBytes: imagesDisk}, {SizeBytes: groupDisk}, {SizeBytes: oldDisk}},
		NICs: []lab.NIC{{Cable: b.trunk}, {Cable: b.public}},
	})
	b.a = labHost(b.machine)
	b.giveImages(t, store, b.machine, imagesDir)
	b.unpack(t, b.machine, deb)
	b.sh(t, b.a, encryptSetup)
	return b
}

// packages returns those that the page installs on a host.
func (b *encryptBed) packages(t *testing.T) []string {
	t.Helper()
	_, list, _ := strings.Cut(b.page.Block(t, "Make the volume", 0), "--no-install-recommends")
	return slices.DeleteFunc(strings.Fields(list), func(name string) bool {
		return name == "systemd-cryptsetup" && *systemA == api.OSDebian12
	})
}

// encrypt runs the page's commands for a host, with one of its ways to make the volume group.
func (b *encryptBed) encrypt(t *testing.T, makeGroup string) {
	t.Helper()
	thumbprint, err := b.trunk.Command(bounded(t, askMax), "tang-show-keys").Output()
	if err != nil {
		t.Fatalf("tang-show-keys: %v", err)
	}
	page := b.page.With(t, "/dev/nvme1n1", vaultDevice, "10.0.0.9", trunkHere, "THUMBPRINT", strings.TrimSpace(string(thumbprint)))
	for _, block := range []string{page.Block(t, "Make the volume", 1), makeGroup, page.Block(t, "Move the directories", 0)} {
		if out, err := b.try(bounded(t, bedMax), b.a, block); err != nil {
			t.Fatalf("%s: %v: %s", block, err, out)
		}
	}
	b.passphrase = b.sh(t, b.a, "cat /run/passphrase")
	if table := b.sh(t, b.a, "dmsetup table vault"); !strings.Contains(table, "allow_discards") {
		t.Errorf("the volume passes no discards on: %s", table)
	}
	b.say("the host is encrypted")
}

// found makes a site of the host by the manual, whose commands run in a directory.
func (b *encryptBed) found(t *testing.T, dir, conf string) {
	t.Helper()
	if err := b.a.put(bounded(t, askMax), confEncrypted+noBuildsAhead+conf, "/etc/vcn/vcnd.yaml"); err != nil {
		t.Fatal(err)
	}
	page := tutorial.Read(t, ownConfiguration.page).With(t, "--vlans", "--expect 1 --vlans", "192.0.2", publicNet, "10.0.0.1", hostA)
	enter := "export HOME=/root; cd " + dir + "\n"
	b.sh(t, b.a, enter+page.Block(t, ownConfiguration.heading, 1))
	b.tokenFile = dir + "/operator.token"
	token := b.sh(t, b.a, "cat "+b.tokenFile)
	b.await(t, bedMax, "the host to answer", func(ctx context.Context) (bool, string) {
		_, err := b.vcnctl(ctx, "context", "add", "lab", "--host", "https://"+hostA+":7443", "--token", token)
		return err == nil, fmt.Sprint(err)
	})
	b.awaitServices(t)
	logIn, _, _ := strings.Cut(page.Block(t, ownConfiguration.heading, 2), "\n") // nobody joins
	b.sh(t, b.a, enter+logIn)
}

// awaitServices waits until the host serves with all its classes.
func (b *encryptBed) awaitServices(t *testing.T) {
	t.Helper()
	b.await(t, bedMax, "the host to serve", func(ctx context.Context) (bool, string) {
		st, err := query[api.Status](ctx, b.bed, "status")
		return err == nil && !st.Forming && st.Leader != "" && st.HostsAlive == 1, fmt.Sprintf("%v %+v", err, st)
	})
	b.sh(t, b.a, "for unit in vcnd vcnd-target; do systemctl is-active $unit; done")
	b.say("the host serves")
}

// awaitFrontend waits until the frontend is ready and its port for ssh is open.
func (b *encryptBed) awaitFrontend(t *testing.T) (r api.Reservation) {
	t.Helper()
	said := ""
	b.await(t, activeMax, "the frontend to be ready", func(ctx context.Context) (bool, string) {
		var err error
		if r, err = query[api.Reservation](ctx, b.bed, "show", cluster); err != nil {
			return false, err.Error()
		}
		n := b.node(t, r, api.FrontendName)
		if seen := n.State + " " + n.Message; seen != said {
			said = seen
			b.say("frontend: %s", seen)
		}
		if n.State != "ready" {
			return false, said
		}
		// Just after a reboot of the host, the state is still that of before.
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		conn, err := b.public.Dial(ctx, "tcp", r.Frontend.Address+":22")
		return err == nil && conn.Close() == nil, fmt.Sprint(err)
	})
	return r
}

// reboot reboots the host, and waits for the lab's agent, which needs no encrypted volume.
func (b *encryptBed) reboot(t *testing.T) {
	t.Helper()
	before := b.sh(t, b.a, readBootID)
	if out, err := b.try(bounded(t, askMax), b.a, "systemctl reboot"); err != nil {
		t.Logf("the lab's agent may have been stopped before its answer: %v: %s", err, out)
	}
	b.awaitOtherBootID(t, b.a, before)
	if cycles := b.sh(t, b.a, "journalctl -q _PID=1 | grep 'ordering cycle' || true"); cycles != "" {
		t.Errorf("the order of units is circular:\n%s", cycles)
	}
	b.say("the host has rebooted")
}

// tang runs Debian's tangd for each connection, as tangd.socket does.
type tang struct {
	away    atomic.Bool
	refused atomic.Int64 // connections that came while it was away
}

func startTang(t *testing.T, c *lab.Cable) *tang {
	t.Helper()
	var l *net.TCPListener
	err := c.Do(func() (err error) {
		l, err = net.ListenTCP("tcp4", &net.TCPAddr{Port: 80})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	server, keys := new(tang), t.TempDir()
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := l.AcceptTCP()
			if err != nil {
				return
			}
			running.Go(func() { server.serve(t, conn, keys) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		running.Wait()
	})
	return server
}

func (s *tang) serve(t *testing.T, conn *net.TCPConn, keys string) {
	defer conn.Close()
	if s.away.Load() {
		s.refused.Add(1)
		return
	}
	socket, err := conn.File()
	if err != nil {
		t.Error(err)
		return
	}
	defer socket.Close()
	cmd := exec.CommandContext(t.Context(), "/usr/libexec/tangd", keys)
	cmd.Stdin, cmd.Stdout = socket, socket
	if err := cmd.Run(); err != nil {
		t.Logf("tangd: %v", err)
	}
}
