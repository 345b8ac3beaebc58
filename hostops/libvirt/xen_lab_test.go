//go:build labxen

package libvirt

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/internal/pause"
)

// These tests run in the first domain of a Xen; test/labguest starts them.

var clusterFlag = flag.String("cluster", "", "id of a cluster of hosts that has one ready node here")

const (
	xenBridge = "vcnb4000"
	// loader is a guest that waits at its prompt.
	loader = "/usr/lib/grub-xen/grub-x86_64-xen.bin"
)

var reservations atomic.Int64

func shell(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// awaitDaemon starts or restarts libvirtd, and waits until it answers. systemd does not wait for its drivers, which
// take longer than handshakeTimeout on an emulated processor.
func awaitDaemon(t *testing.T, verb string) {
	t.Helper()
	shell(t, "systemctl "+verb+" libvirtd; virsh --keepalive-interval 0 -c "+xenURI+" uri")
}

func xenDriver(t *testing.T, cluster string) *Driver {
	t.Helper()
	awaitDaemon(t, "start")
	d, err := New(Config{Cluster: cluster})
	if err != nil || !d.xen() {
		t.Fatalf("this is no first domain of Xen: %v", err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

func xenEnv(t *testing.T) (*Driver, hosttest.DomainsEnv) {
	d, dir, reservation := xenDriver(t, "suite"), t.TempDir(), fmt.Sprint("r-", reservations.Add(1))
	t.Cleanup(func() {
		all, err := d.List(context.Background())
		for i := 0; err == nil && i < len(all); i++ {
			err = d.Remove(context.Background(), all[i].Reservation, all[i].Node)
		}
		if err != nil {
			t.Error(err)
		}
	})
	return d, hosttest.DomainsEnv{
		Domains: d, Mirrors: d, Paravirtual: true,
		Spec: func(node string, generation uint64) hostops.DomainSpec {
			return hostops.DomainSpec{Reservation: reservation, Node: node, Generation: generation, CPUs: 1, MemoryBytes: 32 << 20, Kernel: loader,
				ConsolePath: filepath.Join(dir, node+".log")}
		},
		Foreign: func(t *testing.T, s hostops.DomainSpec) {
			name := domainName(s.Reservation, s.Node)
			shell(t, fmt.Sprintf(`echo "<domain type='xen'><name>%s</name><memory unit='MiB'>32</memory><os><type>xen</type><kernel>%s</kernel></os></domain>" | virsh -c %s create /dev/stdin`, name, loader, xenURI))
			t.Cleanup(func() { shell(t, "virsh -c "+xenURI+" destroy "+name) })
		},
		Disk: func(t *testing.T) hostops.Disk {
			return hostops.Disk{Path: shell(t, "f=$(mktemp -p "+dir+"); truncate -s 1M $f; echo $f")}
		},
		Serials: func(t *testing.T, s hostops.DomainSpec) []string { // as a guest reads them
			return strings.Fields(shell(t, "xenstore-ls -f /local/domain/0/backend/vbd/$(xl domid "+domainName(s.Reservation, s.Node)+`) | sort | sed -n 's|.*/params = ".*/disk\.\(.*\)"|\1|p'`))
		},
		Daemon: func(t *testing.T) { awaitDaemon(t, "restart") },
	}
}

func TestXenConforms(t *testing.T) {
	t.Run("domains", func(t *testing.T) {
		hosttest.TestDomains(t, func(t *testing.T) hosttest.DomainsEnv { _, e := xenEnv(t); return e })
	})
	t.Run("meters", func(t *testing.T) {
		hosttest.TestMeters(t, func(t *testing.T) hosttest.MetersEnv {
			d, e := xenEnv(t)
			return hosttest.MetersEnv{Meters: d, DomainsEnv: e}
		})
	})
	t.Run("serial ports", func(t *testing.T) {
		hosttest.TestSerials(t, func(t *testing.T) hosttest.SerialsEnv {
			d, e := xenEnv(t)
			return hosttest.SerialsEnv{Serials: d, DomainsEnv: e}
		})
	})
}

// The fences of a network find a node's card by its name.
func TestXenNamesCardsAsTapsAndKeepsTheConsole(t *testing.T) {
	shell(t, "ip link add "+xenBridge+" up type bridge")
	t.Cleanup(func() { shell(t, "ip link delete "+xenBridge) })
	d, e := xenEnv(t)
	s := e.Spec("frontend", 1)
	s.NICs = []hostops.NIC{{MAC: "52:54:00:00:00:01", Bridge: xenBridge}}
	if err := d.Ensure(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, "ls /sys/class/net/"+xenBridge+"/brif"); got != hostops.TapName(s.Reservation, s.Node, 1, 0, 0) {
		t.Errorf("the bridge has %q", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), hosttest.Patience)
	defer cancel()
	for log := []byte{}; !strings.Contains(string(log), "GRUB"); log, _ = os.ReadFile(s.ConsolePath) {
		if !pause.For(ctx, 100*time.Millisecond) {
			t.Fatalf("the console's log has %q", log)
		}
	}
}

func TestXenNamesTheLogOfAFailedStart(t *testing.T) {
	d, e := xenEnv(t)
	s := e.Spec("frontend", 1)
	s.Kernel = "/etc/passwd"
	if err := d.Ensure(t.Context(), s); err == nil || !strings.Contains(err.Error(), libxlLog) {
		t.Errorf("a start without a kernel: %v", err)
	}
	if log := shell(t, "cat "+libxlLog); !strings.Contains(log, "xc_dom_parse_image failed") {
		t.Errorf("the log has:\n%s", log)
	}
}

// It ends with the node off.
func TestXenGuestsConform(t *testing.T) {
	d := xenDriver(t, *clusterFlag)
	all, err := d.List(t.Context())
	if err != nil || len(all) != 1 || !all[0].Ready {
		t.Fatalf("want one ready node of the cluster %q: %+v, %v", *clusterFlag, all, err)
	}
	n := hostops.DomainSpec{Reservation: all[0].Reservation, Node: all[0].Node, Generation: all[0].Generation}
	sh := func(script string) []string { return []string{"/bin/sh", "-c", script} }
	awaitReady := func(t *testing.T, want bool) {
		ctx, cancel := context.WithTimeout(t.Context(), hosttest.Patience)
		defer cancel()
		for range d.Watch(ctx) {
			all, err := d.List(ctx)
			for ; err != nil && pause.For(ctx, time.Second); all, err = d.List(ctx) { // Watch tells of a change only once
				t.Log(err)
			}
			if len(all) == 1 && all[0].Ready == want {
				return
			}
		}
		t.Fatalf("ready has not become %v. The console ends with:\n%s", want, shell(t, "tail -n 20 /var/lib/vcn/nodes/*/*/console.log"))
	}
	env := hosttest.GuestsEnv{
		Guests: d, Domains: d, Node: n,
		Cat: []string{"/bin/cat"}, Fails: sh("echo out; echo err >&2; exit 3"), Killed: sh("kill -9 $$"), Long: sh("sleep 100000"), Floods: sh("head -c 2500000 /dev/zero"),
		Silence: func(t *testing.T) {
			// The rolls' checks are hidden until the next boot: Slurm's can take minutes after the worker has missed a ping.
			const pause = "mount -t tmpfs none /etc/vcn/ready.d; sleep 5; systemctl stop vcn-ready; sleep 20; systemctl start vcn-ready"
			if _, err := d.Run(t.Context(), n.Reservation, n.Node, n.Generation, hostops.GuestCommand{Args: []string{"/usr/bin/systemd-run", "sh", "-c", pause}}); err != nil {
				t.Fatal(err)
			}
			awaitReady(t, false)
		},
		Reopen: func(t *testing.T) { awaitReady(t, true) },
	}
	hosttest.TestGuests(t, func(*testing.T) hosttest.GuestsEnv { return env })
}
