//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
)

// TestHostsMindTheirOwnCeph has no cluster.
func TestHostsMindTheirOwnCeph(t *testing.T) {
	s := startHostsWithCeph(t)
	step(t, "a host with two source addresses is refused", s.twoSources)
	step(t, "a key without the right to ask gets a warning", s.olderKey)
	step(t, "a reboot waits for an OSD of another host", s.missingOSD)
}

// twoSources moves the address of host3's daemons to its loopback, and leaves their monitor out of its vcnd.yaml.
func (s cephSite) twoSources(t *testing.T) {
	h, own := bed.Hosts[2], secondAddress(2)
	if err := h.Reconfigure(t.Context(), func(c *config.Config) { c.Ceph.Monitors = c.Ceph.Monitors[:2] }); err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	check := func() (string, error) { return bed.Vcnctl(bounded(t, askMax), "host", "check", h.Name, "--quick") }
	awaitDoctor := func(what string, ok func(string) bool) {
		until(t, convergeMax, "the doctor to "+what, func(ctx context.Context) (bool, string) {
			out, _ := bed.Vcnctl(ctx, "doctor", "-o", "json") // it fails if it finds something
			return out != "" && ok(out), out
		})
	}
	runOnHost(t, h, fmt.Sprintf("ip addr add %[1]s/32 dev lo; ip addr del %[1]s/24 dev eth0", own))

	// A client that knows only the first monitor still takes the address of the local one now and then.
	s.run(t, 0, "rbd create vcn/probe --size 1")
	watchers := fmt.Sprintf("for i in 1 2 3 4 5 6; do sleep 6 | rbd --mon-host %s watch vcn/probe >/dev/null & done; sleep 4; rbd status vcn/probe; wait", secondAddress(0))
	until(t, convergeMax, "a client to have the daemons' address", func(context.Context) (bool, string) {
		out := s.run(t, 2, watchers)
		return strings.Contains(out, "watcher="+own+":"), out
	})
	cause := fmt.Sprintf("the route to Ceph's monitor %[1]s has the source %[1]s, and a fence would bar only %[2]s", own, h.Address)
	if out, err := check(); err == nil || !strings.Contains(out, cause) {
		t.Errorf("the check says %v:\n%s", err, out)
	}
	awaitDoctor("name the cause", func(out string) bool { return strings.Contains(out, "gets no new nodes: "+cause) })
	out, _ := bed.Vcnctl(bounded(t, askMax), "doctor")
	t.Log(out)

	runOnHost(t, h, fmt.Sprintf("ip addr add %[1]s/24 dev eth0; ip addr del %[1]s/32 dev lo", own))
	if out, err := check(); err != nil {
		t.Errorf("after the repair the check says %v:\n%s", err, out)
	}
	awaitDoctor("be content", func(out string) bool { return !strings.Contains(out, cause) })
}

func (s cephSite) olderKey(t *testing.T) {
	warnings := func() string {
		return fmt.Sprint(must[api.RebootPlan](t, "host", "reboot", "--all", "--dry-run").Warnings)
	}
	s.run(t, 0, "ceph auth caps client.vcn mon 'allow *' osd 'allow *'")
	_, remedy, found := strings.Cut(warnings(), "client.vcn may not run ceph osd ok-to-stop; allow it with: ")
	if !found {
		t.Fatalf("the warnings are %s", warnings())
	}
	s.run(t, 0, strings.TrimSuffix(remedy, "]"))
	if got := warnings(); got != "[]" {
		t.Errorf("after the remedy the warnings are %s", got)
	}
}

func (s cephSite) missingOSD(t *testing.T) {
	bed.ServeReboots(t, func(i int) error { return s.servers[i].Boot(context.WithoutCancel(t.Context())) })
	for pid, args := range pidsOf(t, bed.Hosts[0]) {
		if args[0] == "/usr/bin/ceph-osd" {
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
		}
	}
	until(t, convergeMax, "Ceph to miss the OSD", func(context.Context) (bool, string) {
		out := s.run(t, 0, "ceph pg stat")
		return !strings.Contains(out, "clean"), out
	})
	t.Log(ctl(t, "host", "reboot", "host2"))
	awaitReboot := func(state api.RebootState, message string) {
		until(t, convergeMax, "host2 to be "+string(state), func(ctx context.Context) (bool, string) {
			plan, err := query[api.RebootPlan](ctx, "host", "reboot")
			return slices.ContainsFunc(plan.Hosts, func(h api.HostReboot) bool { return h.State == state && strings.Contains(h.Message, message) }), fmt.Sprint(plan, err)
		})
		t.Log(ctl(t, "host", "reboot"))
	}
	awaitReboot(api.RebootWaiting, "Ceph cannot spare osd.1")
	s.run(t, 0, "systemctl enable --now ceph-osd@0")
	awaitReboot(api.RebootDone, "")
	s.awaitClean(t)
}
