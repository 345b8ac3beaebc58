package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestOnlyVotersAndNewHeartbeatsVerifyALeader(t *testing.T) {
	servers := []raft.Server{{ID: "leader"}, {ID: "a"}, {ID: "b"}, {ID: "spare", Suffrage: raft.Nonvoter}}
	begin := time.Now()
	before, after := begin.Add(-time.Millisecond), begin.Add(time.Millisecond)
	for name, c := range map[string]struct {
		sentAt map[raft.ServerID]time.Time
		want   bool
	}{
		"nobody":             {nil, false},
		"one voter":          {map[raft.ServerID]time.Time{"a": after}, true},
		"a spare":            {map[raft.ServerID]time.Time{"spare": after}, false},
		"earlier heartbeats": {map[raft.ServerID]time.Time{"a": before, "b": before}, false},
	} {
		acks := ackTransport{sentAt: c.sentAt}
		if got, _ := acks.majoritySince(begin, "leader", servers); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestALeaderThatIsCutOffWithASpareIsNotVerified(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		for range 4 {
			w.add()
		}
		w.wantRoles(3, 1, 20*time.Second)
		leader := w.mustLead(time.Second)
		if err := leader.VerifyLeader(t.Context()); err != nil {
			t.Fatal(err)
		}
		minority := map[string]bool{}
		for _, h := range w.hosts {
			minority[h.ip] = h == leader || h.Role() == RoleNonvoter
		}
		w.sim.cut(func(a, b string) bool { return minority[a] != minority[b] })
		time.Sleep(time.Millisecond)
		if !leader.Leading() {
			t.Fatal("the leader has already noticed the cut")
		}
		if err := leader.VerifyLeader(t.Context()); err == nil {
			t.Error("it is verified")
		}
	})
}

func TestOnlyALeaderWithAMajorityRenewsTheAgeOfAState(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		for range 3 {
			w.add()
		}
		w.wantRoles(3, 0, 10*time.Second)
		isYoung := func(h *host) bool {
			age, ok := h.StateAge()
			return ok && age < 30*time.Second
		}
		time.Sleep(40 * time.Second)
		for _, h := range w.hosts {
			if !isYoung(h) {
				t.Errorf("the state of %s is not confirmed", h.cfg.HostID)
			}
		}
		lone := w.mustLead(time.Second)
		isolate := func() { w.sim.cut(func(a, b string) bool { return a == lone.ip || b == lone.ip }) }
		isolate()
		time.Sleep(40 * time.Second)
		for _, h := range w.hosts {
			if isYoung(h) != (h != lone) {
				t.Errorf("%s is cut off, and the state of %s is young: %t", lone.cfg.HostID, h.cfg.HostID, isYoung(h))
			}
		}
		lone.kill()
		isolate()
		lone.restart()
		time.Sleep(10 * time.Second)
		if age, ok := lone.StateAge(); ok {
			t.Errorf("a restart has confirmed the state %v ago", age)
		}
		w.sim.cut(nil)
		w.eventually("the state is confirmed again", time.Minute, func() bool { return isYoung(lone) })
	})
}
