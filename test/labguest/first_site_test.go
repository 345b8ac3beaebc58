//go:build labguest && labfirstsite

package labguest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops/facts"
	"vcn/internal/subprocess"
	"vcn/rolls"
	"vcn/test/browser"
	"vcn/test/lab"
	"vcn/test/testbed"
	"vcn/test/tutorial"
)

// The networks are those of the tutorial. This machine is the router, the mirror and the time server of the users' network.
const (
	hostsNetwork  = "10.0.0."
	usersNetwork  = "192.0.2."
	usersRouter   = usersNetwork + "1"
	outsideServer = "198.51.100.7:8080"

	firstSiteServers = 3
	commandsMax      = 8
)

// serverInterfaces takes a server's two addresses. The lab's kernels do not load KVM by themselves.
const serverInterfaces = `auto eth0 eth1
iface eth0 inet static
	address %s/24
	up modprobe kvm_amd
iface eth1 inet static
	address %s/24
	gateway ` + usersRouter + "\n"

// freshServerSetup is what Debian's installer would have done. The timers only cost time.
const freshServerSetup = `ifup eth0 eth1
echo 'NTP=` + usersRouter + `' >>/etc/systemd/timesyncd.conf
systemctl restart systemd-timesyncd
systemctl -q disable --now apt-daily.timer apt-daily-upgrade.timer
mkdir /var/lib/vcn
echo '/dev/disk/by-id/virtio-spare0 /var/lib/vcn ext4 x-systemd.device-timeout=infinity' >>/etc/fstab
mount /var/lib/vcn`

// firstSite is three servers with Debian 13, and a user who is outside their own network.
type firstSite struct {
	*bed
	page     tutorial.Page
	servers  []*host
	commands int // of the tutorial, so far
}

func hostsAddress(server int) string { return fmt.Sprint(hostsNetwork, server+1) }
func usersAddress(server int) string { return fmt.Sprint(usersNetwork, server+11) }

// TestLabFirstSite follows docs/tutorial/three-servers.md word for word.
func TestLabFirstSite(t *testing.T) {
	s := newFirstSite(t)
	for i := range s.servers {
		s.follow(t, i, s.page.Block(t, "Install the package", 0))
	}
	welcome := s.follow(t, 0, s.page.Block(t, "Start the first host", 0))
	token := regexp.MustCompile(`--token (\S+)`).FindStringSubmatch(welcome)[1]
	link := regexp.MustCompile(`(?m)^  (https://\S+)$`).FindStringSubmatch(welcome)[1]
	for i := 1; i < len(s.servers); i++ {
		s.follow(t, i, s.page.With(t, "TOKEN", token).Block(t, "Join the others", 0))
	}
	s.runJob(t)
	if s.commands > commandsMax {
		t.Errorf("the tutorial takes %d commands, want at most %d", s.commands, commandsMax)
	}
	t.Run("terminal", func(t *testing.T) { s.useTerminal(t, link) })
	s.logInFromOutside(t)
	s.checkReach(t)
	s.crashGateway(t)
	s.checkReach(t)
}

func newFirstSite(t *testing.T) *firstSite {
	t.Helper()
	s := &firstSite{bed: &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}, page: tutorial.Read(t, "three-servers.md")}
	deb := s.uncompressed(t, s.makePackage(t))
	dataDir := cacheDir("labguest", "first-site")
	s.buildImages(t, filepath.Join(dataDir, "images"), rolls.Debian13, "slurm")
	s.trunk, s.public = lab.CableFor(t, 0), lab.CableFor(t, 0) // this machine has no address on the trunk
	outside, _, _ := net.SplitHostPort(outsideServer)
	for _, address := range []string{usersRouter + "/24", outside + "/32"} {
		if err := s.public.Address(bounded(t, askMax), address); err != nil {
			t.Fatal(err)
		}
	}
	s.listenOutside(t)
	lab.SiteClock(t, s.public)
	sources, options := lab.SitePackages(t, s.public, netip.MustParsePrefix(usersRouter+"/24"), rolls.Debian13)
	for i := range firstSiteServers {
		// An emulated server would take many minutes to unpack what the package depends on.
		m := s.start(t, lab.Config{
			Name: fmt.Sprint("server", i+1), System: api.OSDebian13, Server: true, Packages: append(hostPackages(t), "systemd-timesyncd"), Reboots: true,
			MemoryBytes: 3 << 30, CPUs: machineCPUs, Disks: []lab.Disk{{SizeBytes: 64 << 30}}, NICs: []lab.NIC{{Cable: s.trunk}, {Cable: s.public}},
		})
		h, ctx := labHost(m), bounded(t, bedMax)
		s.formatWith(t, dataDir, m)
		for path, text := range map[string]string{
			"/etc/apt/sources.list":          sources,
			"/etc/apt/apt.conf.d/50site":     options,
			"/etc/resolv.conf":               "nameserver " + usersRouter + "\n",
			"/etc/network/interfaces.d/site": fmt.Sprintf(serverInterfaces, hostsAddress(i), usersAddress(i)),
		} {
			if err := h.put(ctx, text, path); err != nil {
				t.Fatal(err)
			}
		}
		if err := m.PutFile(ctx, deb, "/root/vcn_lab.deb"); err != nil {
			t.Fatal(err)
		}
		s.sh(t, h, freshServerSetup)
		s.say("%s is a server with Debian", h.Name())
		s.servers = append(s.servers, h)
	}
	return s
}

// listenOutside takes connections at outsideServer. The kernel completes them without an accept.
func (s *firstSite) listenOutside(t *testing.T) {
	t.Helper()
	var l net.Listener
	err := s.public.Do(func() (err error) {
		l, err = new(net.ListenConfig).Listen(t.Context(), "tcp4", outsideServer)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
}

// follow types a block of the tutorial on a server.
func (s *firstSite) follow(t *testing.T, server int, block string) string {
	t.Helper()
	block = strings.TrimSpace(block)
	s.commands += strings.Count(block, "\n") + 1
	out, err := s.try(bounded(t, activeMax), s.servers[server], "export HOME=/root; cd\n"+block)
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", s.servers[server].Name(), block, err, out)
	}
	s.say("%s: %s\n%s", s.servers[server].Name(), block, out)
	return out
}

// runJob follows the tutorial's last two commands. Without KVM on this machine, three nested guests that boot at once
// starve the hosts. The cluster then has one autoscaled worker, which boots after the frontend.
func (s *firstSite) runJob(t *testing.T) {
	t.Helper()
	accel, _, err := facts.Accel(facts.Config{})
	if err != nil {
		t.Fatal(err)
	}
	page, workers := s.page, []string{"compute-0", "compute-1"}
	if accel == facts.TCG {
		page, workers = page.With(t, "--workers 2", "--workers 0 --up-to 1", "srun -N2", "srun -N1"), workers[:1]
	}
	out := s.follow(t, 0, page.Block(t, "Run a job", 0))
	for _, name := range workers {
		if !strings.Contains(out, "\n"+name) {
			t.Errorf("the job does not print %s:\n%s", name, out)
		}
	}
}

func (s *firstSite) useTerminal(t *testing.T, link string) {
	at, err := url.Parse(link)
	if err != nil {
		t.Fatal(err)
	}
	at.Host = lab.Forward(t, s.public, at.Host)
	b := browser.Open(t, at.String())
	b.Press("#accept")
	b.Until(`!document.querySelector("#accept") && document.querySelector("nav")`)
	b.Go("/clusters/first")
	b.Follow("#terminal-tile")
	const screen = `document.querySelector("#terminal .xterm-rows").textContent`
	b.Until(screen + `.includes("@frontend")`)
	b.Type("expr 6000 + 42\r")
	b.Until(screen + `.includes("6042")`)
	s.say("the terminal works in the browser")
}

// asUser runs vcnctl on the user's computer.
func (s *firstSite) asUser(ctx context.Context, args ...string) (string, error) {
	command := []string{"env", "-i", "HOME=" + s.dir, "PATH=" + s.bin + ":" + os.Getenv("PATH"), "vcnctl"}
	return subprocess.Output(s.public.Command(ctx, append(command, args...)...))
}

func (s *firstSite) onFrontend(ctx context.Context, script string) (string, error) {
	return s.asUser(ctx, "ssh", "first", "-i", filepath.Join(s.dir, "key"), "--", script)
}

func (s *firstSite) logInFromOutside(t *testing.T) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, "key"), []byte(s.sh(t, s.servers[0], "cat /root/.ssh/id_ed25519")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	made := s.sh(t, s.servers[0], "HOME=/root vcnctl token create --kind project --project main --role manager")
	token := regexp.MustCompile(`vcn\.project\.\S+`).FindString(made)
	if out, err := s.asUser(bounded(t, askMax), "context", "add", "site", "--host", "https://"+usersAddress(0)+":7443", "--token", token); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if out, err := s.onFrontend(bounded(t, shellMax), "echo kept >note; sync"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s.say("the user has logged in from outside")
}

// checkReach has root on the frontend connect to the server outside, and to the ports of the hosts.
func (s *firstSite) checkReach(t *testing.T) {
	t.Helper()
	targets := []string{outsideServer}
	for i := range s.servers {
		targets = append(targets, hostsAddress(i)+":22", hostsAddress(i)+":7443", hostsAddress(i)+":3260", usersAddress(i)+":22", usersAddress(i)+":7443")
	}
	reached, err := s.onFrontend(bounded(t, shellMax), "sudo "+testbed.ConnectToAll(targets...))
	if err != nil || reached != outsideServer+"\n" {
		t.Errorf("root on the frontend reaches %q (%v), want only the server outside", reached, err)
	}
	s.say("root on the frontend reaches %s", reached)
}

// crashGateway resets the frontend's host. That host has the frontend's disks too, so the cluster waits for its return.
func (s *firstSite) crashGateway(t *testing.T) {
	t.Helper()
	var r api.Reservation
	if err := json.Unmarshal([]byte(s.sh(t, s.servers[0], "HOME=/root vcnctl show first -o json 2>/dev/null")), &r); err != nil {
		t.Fatal(err)
	}
	gateway := s.servers[slices.IndexFunc(s.servers, func(h *host) bool { return h.Name() == s.node(t, r, api.FrontendName).Host })]
	before := s.sh(t, gateway, "sync; "+readBootID)
	s.sh(t, gateway, "setsid sh -c 'sleep 2; echo b >/proc/sysrq-trigger' >/dev/null 2>&1 &")
	s.awaitOtherBootID(t, gateway, before)
	s.say("%s has crashed, and boots", gateway.Name())
	s.await(t, activeMax, "the user to log in again", func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, askMax)
		defer cancel()
		out, err := s.onFrontend(ctx, "cat note")
		return out == "kept\n", fmt.Sprint(out, err)
	})
	s.say("the user has logged in again")
}
