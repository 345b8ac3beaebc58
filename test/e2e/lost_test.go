//go:build rooted

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/netlink"
	"vcn/test/testbed"
)

// ear is a link on the network of a cluster, on one host.
type ear struct {
	networks *netlink.Driver
	link     string
	remove   func()
}

// listenAt puts an ear on a cluster's network.
func listenAt(t *testing.T, h *testbed.Host, vlan int) ear {
	t.Helper()
	const near, far = "ear0", "ear1"
	batch := func(lines string) error {
		cmd := exec.Command("ip", "-n", h.NS, "-batch", "-")
		cmd.Stdin = strings.NewReader(lines)
		out, err := cmd.CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
	if err := batch("link add " + near + " type veth peer name " + far + "\nlink set " + far + " master " + hostops.BridgeName(vlan) + " up\nlink set " + near + " up\n"); err != nil {
		t.Fatal(err)
	}
	remove := sync.OnceFunc(func() {
		if err := batch("link del " + near + "\n"); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(remove)
	d, err := netlink.New(netlink.Config{Driver: netlink.VXLAN, Local: netip.MustParseAddr(h.Address), Netns: "/run/netns/" + h.NS})
	if err != nil {
		t.Fatal(err)
	}
	return ear{d, near, remove}
}

// answer returns the cards that answer for an address.
func (e ear) answer(t *testing.T, addr string) []string {
	t.Helper()
	macs, err := e.networks.WhoHas(t.Context(), e.link, netip.MustParseAddr(addr))
	if err != nil {
		t.Fatal(err)
	}
	return macs
}

// hostLost takes the cable of the follower, whose guest has its disk elsewhere. That guest is silent
// before it counts as lost, and starts on another host with what is on its disk. When the old host is
// back, it removes its copy.
func (l *life) hostLost(t *testing.T) {
	const i, file = 3, "/var/tmp/before"
	h := bed.Hosts[i]
	if list := mustList[api.Host](t, "host", "list"); !hasRaft(list, h.Name, "follower") {
		t.Fatalf("%s is no follower: %+v", h.Name, list)
	}
	l.alpha = must[api.Reservation](t, "show", "alpha")
	var node api.Node
	for _, n := range l.alpha.Nodes {
		if n.Host == h.Name {
			node = n
		}
	}
	if node.Name == "" || node.Storage == h.Name {
		t.Fatalf("no node of alpha runs on %s with its disk elsewhere: %+v", h.Name, l.alpha.Nodes)
	}
	pids := guestsOf(t, l.alpha)
	l.run(t, askMax, "alpha", node.Name, "echo written before > "+file+" && sync "+file+"\n")
	there := listenAt(t, h, l.alpha.VLAN)
	if got := there.answer(t, node.PrivateIP); len(got) != 1 || got[0] != node.MAC {
		t.Errorf("before the cut %q answer for %s, want %s", got, node.PrivateIP, node.MAC)
	}
	if err := bed.Cut(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	mended := false
	defer func() {
		if !mended { // the context of a failed test is still good here
			t.Log("mend:", bed.Mend(context.Background(), i))
		}
	}()
	cut := time.Now()
	now := l.movesOn(t, node, cut)
	if got := there.answer(t, node.PrivateIP); len(got) != 0 {
		t.Errorf("on the lost host %q still answer for %s", got, node.PrivateIP)
	}
	until(t, convergeMax, node.Name+" to be ready elsewhere", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		if err != nil {
			t.Fatal(err)
		}
		now = nodeOf(t, r, node.Name)
		return now.State == "ready", fmt.Sprintf("%v, nodes %s", r.Conditions, nodeStates(r))
	})
	t.Logf("%s is ready on %s %v after the cut", node.Name, now.Host, time.Since(cut).Round(time.Millisecond))
	if now.Generation != node.Generation+1 || now.PrivateIP != node.PrivateIP || now.MAC != node.MAC {
		t.Errorf("it was %+v and is %+v", node, now)
	}
	l.hangUp(t)
	if got := l.run(t, askMax, "alpha", node.Name, "cat "+file+"\n"); got != "written before\n" {
		t.Errorf("on its disk is %q", got)
	}
	l.oldHostReturns(t, i, node)
	mended = true
	for name, pid := range guestsOf(t, l.alpha) {
		if old, ok := pids[name]; ok && old != pid {
			t.Errorf("guest %s is process %d, before %d", name, pid, old)
		}
	}
	l.newJobOnEachWorker(t, "alpha")
	there.remove()
	l.alphaAlone = lookAround(t)
}

// movesOn waits until a node has left its lost host. Meanwhile others make changes.
func (l *life) movesOn(t *testing.T, node api.Node, cut time.Time) (now api.Node) {
	t.Helper()
	slowest, lost := time.Duration(0), false
	until(t, convergeMax, "the node to leave the lost host", func(ctx context.Context) (bool, string) {
		began := time.Now()
		_, err := query[api.Token](ctx, "token", "create", "--kind", "project", "--project", "e2e", "--for", "1m", "--host", "https://"+bed.Hosts[0].API())
		slowest = max(slowest, time.Since(began))
		if err != nil {
			t.Fatalf("with %s cut off a change fails: %v", node.Host, err)
		}
		r, err := query[api.Reservation](ctx, "show", "alpha")
		if err != nil {
			t.Fatal(err)
		}
		now = nodeOf(t, r, node.Name)
		if !lost && now.State != "ready" {
			lost = true
			t.Logf("%s cut off: called lost after %v; meanwhile the slowest change took %v", node.Host, time.Since(cut).Round(time.Millisecond), slowest.Round(time.Millisecond))
		}
		return now.Host != node.Host, fmt.Sprintf("%v, nodes %s", r.Conditions, nodeStates(r))
	})
	return now
}

// oldHostReturns mends the cable. The frontend asks for the node's address all the time, and never
// hears two machines.
func (l *life) oldHostReturns(t *testing.T, i int, node api.Node) {
	t.Helper()
	h := bed.Hosts[i]
	asks := l.shell(bounded(t, askMax), "alpha", api.FrontendName, "ping -i 0.2 -w 15 "+node.PrivateIP+"\n")
	var heard bytes.Buffer
	asks.Stdout = &heard
	if err := asks.Start(); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := bed.Mend(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	until(t, convergeMax, h.Name+" to remove its copy", func(context.Context) (bool, string) {
		left := guests(t, h)
		return len(left) == 0, fmt.Sprint(left)
	})
	t.Logf("mended: %s has removed its copy after %v", h.Name, time.Since(began).Round(time.Millisecond))
	if err := asks.Wait(); err != nil || strings.Contains(heard.String(), "DUP") {
		t.Errorf("while the old host returned the frontend heard: %v\n%s", err, heard.String())
	}
	awaitHosts(t)
	awaitWhole(t, "alpha")
	l.alpha = must[api.Reservation](t, "show", "alpha")
	if left := guests(t, h); len(left) > 0 {
		t.Errorf("%s runs %v again", h.Name, left)
	}
}
