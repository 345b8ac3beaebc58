//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/internal/subprocess"
	"vcn/test/testbed"
	"vcn/test/tutorial"
)

// The machine of the tests need not have KVM, much space, or a time server.
const skippedChecks = " --skip-check kvm,space,clock"

// firstSite is three servers that the tutorial makes a site of, and a user outside their network.
type firstSite struct {
	page    tutorial.Page
	link    string // that logs a browser in
	home    string // of the user
	cluster string
}

// TestEightCommands follows docs/tutorial/three-servers.md after the installation of the package.
func TestEightCommands(t *testing.T) {
	startBareHosts(t, threeSmallHosts, func(c *testbed.Config) {
		c.Unconfigured = true
		c.Configure = func(c *config.Config) {
			if c.Capacity.CPUs = 6; c.Name == "host3" {
				c.Classes, c.Storage.Class = []api.Class{api.ClassCompute, api.ClassStorage}, "third"
			}
		}
	})
	s := &firstSite{page: tutorial.Read(t, "three-servers.md"), home: t.TempDir(), cluster: "first"}
	listenOutside(t, outsideServer())
	s.setUp(t)
	if out := s.operator(t, 0, s.page.Block(t, "Run a job", 0)); !strings.Contains(out, "compute-0\n") || !strings.Contains(out, "compute-1\n") {
		t.Fatalf("the job prints:\n%s", out)
	}
	ctl(t, "host", "check", "--all", "--quick")
	s.logInFromOutside(t)
	s.checkReach(t)
	boot := s.onFrontend(t, "cat /proc/sys/kernel/random/boot_id")
	s.drainGateway(t)
	if now := s.onFrontend(t, "cat /proc/sys/kernel/random/boot_id"); now != boot {
		t.Errorf("the frontend has restarted, and was to migrate")
	}
	s.checkReach(t)
	s.loseGateway(t)
	s.checkReach(t)
}

func (s *firstSite) operator(t *testing.T, host int, script string) string {
	t.Helper()
	out, err := bed.Type(bounded(t, imagesMax), bed.Hosts[host], script)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (s *firstSite) setUp(t *testing.T) {
	initSite := strings.TrimSpace(s.page.Block(t, "Start the first host", 0)) + skippedChecks
	if out, err := bed.Type(t.Context(), bed.Hosts[0], initSite+" --nat-network "+strings.TrimSuffix(bed.Hosts[0].Address, "1")+"0/24"); err == nil || !strings.Contains(out, "nothing was changed") {
		t.Fatalf("a network behind NAT that is the hosts' own: %v: %s", err, out)
	}
	first := s.operator(t, 0, initSite)
	t.Log(first)
	joinLine := regexp.MustCompile(`vcnd join .*`)
	shape, _, _ := strings.Cut(s.page.With(t, "10.0.0.1", bed.Hosts[0].Address).Block(t, "Join the others", 0), "TOKEN")
	if !strings.HasPrefix(joinLine.FindString(first), shape) {
		t.Fatalf("init does not print %q", shape)
	}
	t.Log(s.operator(t, 1, joinLine.FindString(first)+skippedChecks))
	again := s.operator(t, 0, initSite)
	t.Log(again)
	s.link = strings.TrimSpace(regexp.MustCompile(`(?m)^  https://\S+$`).FindString(again))
	for range 2 {
		if out := s.operator(t, 2, joinLine.FindString(again)+skippedChecks); !strings.HasSuffix(out, "The site takes reservations.\n") {
			t.Fatalf("the last server says:\n%s", out)
		}
	}
	// The helpers of all stories use the operator's context.
	if err := os.Symlink(filepath.Join(bed.Hosts[0].Home(), ".config", "vcn", "config.yaml"), bed.ContextFile()); err != nil {
		t.Fatal(err)
	}
}

// outside runs a script on the user's computer, which has no route into the hosts' network.
func (s *firstSite) outside(ctx context.Context, script string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", outsideNamespace(), "sh", "-ec", script, "sh"}, args...)...)
	cmd.Env = []string{"HOME=" + s.home, "PATH=" + places.bin + ":" + os.Getenv("PATH"), "KEY=" + filepath.Join(bed.Hosts[0].Home(), ".ssh", "id_ed25519")}
	return subprocess.Output(cmd)
}

func (s *firstSite) logInFromOutside(t *testing.T) {
	token, err := query[api.Token](t.Context(), "token", "create", "--kind", "project", "--project", "main", "--role", "manager")
	if err != nil {
		t.Fatal(err)
	}
	const script = `cd; curl -fksS -o /dev/null "$1"
vcnctl context add site --host "${1%/${1#https://*/}}" --token "$2"
echo data >file; vcnctl cp -i "$KEY" file first:`
	if out, err := s.outside(bounded(t, askMax), script, s.link, token.Secret); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := s.onFrontend(t, "cat file"); got != "data\n" {
		t.Errorf("the copy has %q", got)
	}
}

func (s *firstSite) tryOnFrontend(ctx context.Context, script string) (string, error) {
	return s.outside(ctx, `vcnctl ssh "$1" -i "$KEY" -- "$2"`, s.cluster, script)
}

func (s *firstSite) onFrontend(t *testing.T, script string) string {
	t.Helper()
	out, err := s.tryOnFrontend(bounded(t, askMax), script)
	if err != nil {
		t.Fatalf("on the frontend: %s: %v: %s", script, err, out)
	}
	return out
}

// frontend returns the node, and the index of its host.
func (s *firstSite) frontend(t *testing.T) (api.Node, int) {
	t.Helper()
	r, err := query[api.Reservation](bounded(t, askMax), "show", s.cluster)
	if err != nil {
		t.Fatal(err)
	}
	return r.Nodes[0], slices.IndexFunc(bed.Hosts, func(h *testbed.Host) bool { return h.Name == r.Nodes[0].Host })
}

// checkReach has root on the frontend connect to a server outside, and to the ports of the hosts.
func (s *firstSite) checkReach(t *testing.T) {
	t.Helper()
	targets := []string{outsideServer(), "10.63.252.1:7443"}
	for i, h := range bed.Hosts {
		targets = append(targets, h.Address+":7443", h.Address+":7444", h.Address+":3260", bed.UserAddress(i)+":7443")
	}
	if reached := s.onFrontend(t, "sudo "+testbed.ConnectToAll(targets...)); reached != outsideServer()+"\n" {
		t.Errorf("root on the frontend reaches %q, want only the server outside", reached)
	}
}

func outsideServer() string { return onPublic(150, 8080) }

func (s *firstSite) drainGateway(t *testing.T) {
	before, _ := s.frontend(t)
	if out, err := bed.Vcnctl(bounded(t, imagesMax), "host", "drain", before.Host, "--reason", "a fan is loud", "--wait"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	ctl(t, "host", "uncordon", before.Host)
	if after, _ := s.frontend(t); after.Host == before.Host {
		t.Fatalf("the frontend is still on %s", after.Host)
	}
}

// loseGateway powers off the host of a frontend whose disks are on another host. Without Ceph, a frontend whose own
// host has its disks waits for that host.
func (s *firstSite) loseGateway(t *testing.T) {
	ctl(t, "release", s.cluster, "--yes")
	s.cluster = "second"
	s.operator(t, 0, "vcnctl reserve second --workers 1 --for 8h --rolls slurm --storage third --wait")
	s.onFrontend(t, "echo kept >note; sync")
	_, gateway := s.frontend(t)
	if err := bed.PowerOff(t.Context(), gateway); err != nil {
		t.Fatal(err)
	}
	until(t, convergeMax, "the user to log in again", func(ctx context.Context) (bool, string) {
		out, err := s.tryOnFrontend(ctx, "cat note")
		return out == "kept\n", fmt.Sprint(out, err)
	})
}
