package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops/fake"
)

// looks counts how often the host was asked for its networks so far.
func (r *rig) looks() (n int) {
	for _, c := range r.host.Calls() {
		if strings.HasPrefix(c, "Networks.List") {
			n++
		}
	}
	return n
}

func TestAHostThatHoldsNothingIsLookedAtSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(model.Assignment{Version: 1, Host: "h1"})
		time.Sleep(time.Minute)
		before := r.looks()
		time.Sleep(9 * time.Minute)
		if got := r.looks() - before; got < 11 || got > 13 {
			t.Errorf("%d looks in 9 idle minutes, want one each 45 s", got)
		}
		r.peer.mu.Lock()
		n := len(r.peer.reports)
		r.peer.mu.Unlock()
		if n < 9 {
			t.Errorf("%d reports in 10 minutes, want one a minute all the same", n)
		}
		r.peer.set(r.cluster(2, 1))
		r.await("the node to be ready", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
		time.Sleep(time.Minute)
		before = r.looks()
		time.Sleep(9 * time.Minute)
		if got := r.looks() - before; got < 35 {
			t.Errorf("%d looks in 9 minutes with a cluster here, want one each 15 s", got)
		}
	})
}
