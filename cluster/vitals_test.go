package cluster

import (
	"context"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"vcn/internal/vitals"
)

var errNoSpace error = &fs.PathError{Op: "write", Path: "raft.db", Err: syscall.ENOSPC}

// withDisks makes a group whose disks can fail, and returns them with two voters that do not lead.
func withDisks(w *world, hosts int) (disks map[*host]*failingDisk, voters []*host) {
	disks = map[*host]*failingDisk{}
	for range hosts {
		d := &failingDisk{}
		disks[w.add(func(cfg *Config) { d.Storage, cfg.Storage = cfg.Storage, d })] = d
	}
	w.wantRoles(3, hosts-3, 10*time.Second)
	w.commit("before", time.Second)
	return disks, slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return w.leader().configuredRoles()[h.cfg.HostID] != RoleVoter })
}

// vitalsOf returns what h has heard of another host.
func (h *host) vitalsOf(of *host) vitals.Vitals {
	m, _ := h.member(of.cfg.HostID)
	return m.Vitals
}

func TestAVoterThatCannotWriteGivesWayToASpare(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		disks, voters := withDisks(w, 4)
		full := voters[0]
		disks[full].fault.Store(&errNoSpace)
		w.commit("during", time.Second)
		w.eventually("a spare to vote in its place", 15*time.Second, func() bool {
			v, _ := w.roles()
			return v == 3 && w.leader().configuredRoles()[full.cfg.HostID] == RoleNonvoter
		})
		if got := w.leader().vitalsOf(full).Unwritable; got != "no space left on device" {
			t.Errorf("the leader hears %q", got)
		}
		voters[1].kill()
		w.commit("without another voter", 5*time.Second)
		disks[full].fault.Store(nil)
		w.eventually("it to say that it writes again", time.Minute, func() bool { return w.leader().vitalsOf(full).Unwritable == "" })
		w.same(20 * time.Second)
	})
}

func TestALeaderSaysWhenNothingCommits(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		disks, voters := withDisks(w, 3)
		full, leader := voters[0], w.leader()
		disks[full].fault.Store(&errNoSpace)
		w.commit("during", time.Second)
		time.Sleep(20 * time.Second)
		if v, _ := w.roles(); v != 3 || full.vitalsOf(leader).Stalled {
			t.Errorf("without a spare there are %d voters, and the leader says %+v", v, full.vitalsOf(leader))
		}
		voters[1].kill()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := leader.Apply(ctx, []byte("waits")); err == nil {
			t.Fatal("one voter of three has committed")
		}
		w.eventually("the leader to say so", 30*time.Second, func() bool { return full.vitalsOf(leader).Stalled })
		disks[full].fault.Store(nil)
		w.eventually("the leader to take it back", time.Minute, func() bool { return !full.vitalsOf(leader).Stalled })
	})
}

// firewalled is a network in which one address takes gossip, and no connections to the internal listener.
type firewalled struct {
	Network
	closed *atomic.Pointer[string]
}

func (f firewalled) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if c := f.closed.Load(); c != nil && *c == addr {
		return nil, syscall.ECONNREFUSED
	}
	return f.Network.Dial(ctx, addr)
}

func TestAPeerThatGossipsAndDoesNotFollowIsNamed(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		var closed atomic.Pointer[string]
		w.config = func(c *Config) { c.Net = firewalled{c.Net, &closed} }
		_, voters := withDisks(w, 3)
		deaf := voters[0]
		closed.Store(new(deaf.cfg.Bind.String()))
		deaf.kill() // so that its connections end
		deaf.restart()
		w.eventually("the leader to name it", time.Minute, func() bool {
			return slices.Equal(deaf.vitalsOf(w.leader()).Lagging, []string{deaf.cfg.HostID})
		})
		closed.Store(nil)
		w.eventually("the leader to take it back", 30*time.Second, func() bool { return deaf.vitalsOf(w.leader()).Lagging == nil })
	})
}

func TestAPortWithALowMTUIsFoundAndMeasured(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.config = func(c *Config) { c.MTU = func() int { return 9000 } }
		for range 3 {
			w.add()
		}
		bad := w.hosts[2]
		w.wantRoles(3, 0, 6*time.Second)
		none := func() bool {
			return !slices.ContainsFunc(w.hosts, func(h *host) bool { return len(w.hosts[0].vitalsOf(h).Narrow) > 0 })
		}
		w.sim.limit(bad.ip, 9000)
		time.Sleep(2 * probeEvery)
		w.sim.cut(func(a, b string) bool { return a == bad.ip || b == bad.ip }) // it loses small packets, too
		for range 20 {
			if time.Sleep(time.Second); !none() {
				t.Fatal("a path is called narrow, and none is")
			}
		}
		w.sim.cut(nil)
		w.sim.limit(bad.ip, 1500)
		w.eventually("the host to name both of its paths", time.Minute, func() bool { return len(w.hosts[0].vitalsOf(bad).Narrow) == 2 })
		for _, p := range w.hosts[0].vitalsOf(bad).Narrow {
			if p.MTU != 9000 || p.Passes != 1500 {
				t.Errorf("it says %+v", p)
			}
		}
		w.sim.limit(bad.ip, 9000)
		w.eventually("all to take it back", 3*probeEvery, none)
	})
}

func TestALeaderBehindANarrowPortHandsOver(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.config = func(c *Config) { c.MTU = func() int { return 9000 } }
		withDisks(w, 3)
		old := w.leader()
		w.sim.limit(old.ip, 1500)
		w.eventually("another leader", time.Minute, func() bool { l := w.leader(); return l != nil && l != old })
	})
}

func TestADirectoryThatCannotBeWrittenIsNoticedAndLeftClean(t *testing.T) {
	w := diskWatch{dir: filepath.Join(t.TempDir(), "gone")}
	if w.look(nil); w.unwritable == "" {
		t.Error("a directory that is gone can be written")
	}
	if err := os.Mkdir(w.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	w.look(nil)
	if left, _ := os.ReadDir(w.dir); w.unwritable != "" || len(left) > 0 {
		t.Errorf("it says %q, and leaves %v", w.unwritable, left)
	}
}

// elsewhere returns the configuration of a copy of h on another machine.
func (h *host) elsewhere(ip string) Config {
	c := h.cfg
	c.Net, c.Bind, c.GossipBind = simPort{h.w.sim, ip}, netip.MustParseAddrPort(ip+":7001"), netip.MustParseAddrPort(ip+":7002")
	return c
}

func TestACopyFindsItsHostRunningAndTellsTheOthers(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.config = func(c *Config) { c.Incarnation = 1 }
		_, voters := withDisks(w, 3)
		h := voters[0]
		q, err := NewInquiry(h.elsewhere("10.0.0.66"), "", nil)
		if err != nil {
			t.Fatal(err)
		}
		at := h.cfg.Bind.String()
		if got := q.Ask(t.Context()); got.Running != at || got.Known.Address != at || got.Known.Incarnation != 1 || !q.Led {
			t.Errorf("it hears %+v", got)
		}
		if !q.Confess(t.Context()) {
			t.Error("nobody hears it")
		}
		gossiped := func() bool {
			return slices.ContainsFunc(w.leader().Members(), func(m Member) bool {
				return slices.Contains(m.Vitals.Copies, vitals.Copy{Host: h.cfg.HostID, Address: "10.0.0.66:7001"})
			})
		}
		w.eventually("the leader to hear of it", 3*time.Second, gossiped)
		h.kill()
		if got := q.Ask(t.Context()); got.Running != "" || got.Known.Address != at {
			t.Errorf("while the host is down it hears %+v", got)
		}
		time.Sleep(time.Minute) // the requests that were not waited for
	})
}

func TestAnEarlierIncarnationIsIgnoredAndLearnsIt(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.config = func(c *Config) { c.Incarnation = 1 }
		w.add()
		h := w.add(func(c *Config) { c.NeverPeer = true })
		at := func(ip string) func() bool {
			return func() bool { m, _ := w.hosts[0].member(h.cfg.HostID); return m.Internal == ip+":7001" }
		}
		w.eventually("the first address", 5*time.Second, at(h.ip))
		h.kill()
		old := h.cfg
		h.cfg = h.elsewhere("10.0.0.66")
		h.cfg.Incarnation = 2
		h.restart()
		h.join(w.hosts[0])
		w.eventually("the new address", time.Minute, at("10.0.0.66"))
		back, err := New(old)
		if err != nil {
			t.Fatal(err)
		}
		defer back.close()
		w.eventually("the old machine to learn it", time.Minute, func() bool { _, ok := back.Replaced(); return ok })
		time.Sleep(5 * time.Second)
		if _, ok := h.Replaced(); ok || !at("10.0.0.66")() {
			t.Error("the old machine has taken the host back")
		}
	})
}

func TestAHostRemembersTheOnlyHostThatItHasJoined(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		first, second := w.add(), w.add(func(c *Config) { c.NeverPeer = true })
		w.eventually("the address on disk", time.Minute, func() bool {
			return slices.Equal(openPeersFile(second.cfg.DataDir, w.log).list(), []string{first.GossipAddr()})
		})
	})
}
