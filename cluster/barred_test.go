package cluster

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

// hostRecords stands for what the replicated state says of the hosts.
type hostRecords struct{ list atomic.Pointer[[]KnownHost] }

// newHostRecords makes all hosts of w read the records. The first few are registered.
func newHostRecords(w *world, registered int) *hostRecords {
	r := &hostRecords{}
	r.set(registered)
	w.config = func(c *Config) { c.KnownHosts = func() []KnownHost { return *r.list.Load() } }
	return r
}

func (r *hostRecords) set(registered int, barred ...*host) {
	var list []KnownHost
	for i := range registered {
		k := KnownHost{ID: fmt.Sprint("h", i+1), Eligible: true}
		for _, h := range barred {
			if h.cfg.HostID == k.ID {
				k.NeverPeer, k.Eligible = true, false
			}
		}
		list = append(list, k)
	}
	r.list.Store(&list)
}

func TestAHostBecomesAPeerOnlyOnceTheStateKnowsIt(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		records := newHostRecords(w, 1)
		w.add()
		newcomer := w.add()
		time.Sleep(time.Minute)
		if role := newcomer.Role(); role != RoleNone {
			t.Fatalf("a host that is only in gossip is a %s", role)
		}
		records.set(2)
		w.wantRoles(1, 1, 10*time.Second)
	})
}

func TestTheLastVoterStaysWhenBarredAndHandsOverWhenItCan(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		records := newHostRecords(w, 1)
		first := w.add()
		w.mustLead(5 * time.Second)
		records.set(1, first)
		time.Sleep(time.Minute)
		w.commit("one", time.Second)

		second := w.add()
		records.set(2, first)
		w.eventually("the other host to take over", time.Minute, func() bool { return second.IsLeader() && first.Role() == RoleNone })
		w.commit("two", time.Second)
	})
}

func TestBarringAVoterWhileAnotherIsDownKeepsTheMajority(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		records := newHostRecords(w, 3)
		leader, barred, down := w.add(), w.add(), w.add()
		w.wantRoles(3, 0, 10*time.Second)
		down.kill()
		time.Sleep(3 * time.Second)
		records.set(3, barred)
		for i := range 90 {
			time.Sleep(time.Second)
			w.commit(fmt.Sprint(i), time.Second)
		}
		if !leader.IsLeader() || barred.Role() != RoleNone {
			t.Errorf("the barred host has not left:\n%s", w.dump())
		}
	})
}
