package agent

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// elsewhere is a cluster whose frontend has its disk on another host.
func (r *rig) elsewhere(index, generation uint64) model.Assignment {
	as := r.cluster(index, generation)
	as.Volumes = nil
	as.Nodes[0].Portal, as.Nodes[0].User, as.Nodes[0].Secret = "192.0.2.2:3260", "u", "0123456789ab"
	return as
}

func (p *peer) silence(why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down = why
}

func (r *rig) speaks(generation uint64) bool {
	return r.host.Speaks(hostops.LeasedNode{Reservation: "res-1", Node: "frontend", Generation: generation})
}

func (r *rig) ready() {
	r.t.Helper()
	r.await("the node to be ready", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
}

func TestNodeThatMayBeRestartedElsewhereIsSilentWithoutTheLeadersWord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		time.Sleep(time.Hour)
		if !r.speaks(1) {
			t.Fatal("with the leader's word it is silent")
		}
		r.peer.silence(errors.New("cut off"))
		time.Sleep(6 * time.Second)
		if !r.speaks(1) {
			t.Error("it is silent before its lease has run out")
		}
		time.Sleep(4*time.Second + time.Millisecond)
		if r.speaks(1) {
			t.Error("10 s after the leader's last word it still speaks")
		}
		if d, err := r.host.Domains().List(t.Context()); err != nil || len(d) != 1 || d[0].State != hostops.DomainRunning {
			t.Errorf("domains are %+v, %v: want it to run on", d, err)
		}
		r.peer.silence(nil)
		r.await("it to speak again", func() bool { return r.speaks(1) })
	})
}

func TestNodeThatWasMovedStaysSilentUntilItIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		r.peer.silence(errors.New("cut off"))
		time.Sleep(time.Minute)
		r.host.Fail("Domains.Remove", -1, hostops.ErrBusy)
		r.peer.silence(nil)
		r.peer.set(model.Assignment{Version: 5, Host: "h1"}) // it runs elsewhere
		for range 600 {
			time.Sleep(100 * time.Millisecond)
			if r.speaks(1) {
				t.Fatal("the old copy speaks")
			}
		}
		r.host.Heal("Domains.Remove")
		r.await("the old copy to go", r.nothingLeft)
	})
}

func TestNoLeaseOutlastsARestoreOfTheState(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(r.elsewhere(1, 1))
		r.host.Fail("Domains.List", -1, hostops.ErrBusy)
		r.peer.set(model.Assignment{Version: 5, Host: "h1"}) // it runs elsewhere
		synctest.Wait()
		r.peer.silence(errors.New("a census is under way"))
		restored := r.elsewhere(100, 1)
		restored.Era, restored.Census = 1, true
		if err := r.agent.Learn(restored); err != nil {
			t.Fatal(err)
		}
		if time.Sleep(2 * time.Second); r.speaks(1) {
			t.Error("the old copy speaks")
		}
	})
}

func TestNodeThatWasMovedStaysSilentWhileANewAgentHasNotSeenIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		r.peer.silence(errors.New("cut off"))
		time.Sleep(time.Minute)
		r.end()
		r.host.Fail("Domains.List", -1, hostops.ErrBusy)
		r.peer.silence(nil)
		r.peer.set(model.Assignment{Version: 5, Host: "h1"}) // it runs elsewhere
		r.start()
		defer r.end()
		for range 600 {
			time.Sleep(100 * time.Millisecond)
			if r.speaks(1) {
				t.Fatal("the old copy speaks")
			}
		}
		r.host.Heal("Domains.List")
		r.await("the old copy to go", r.nothingLeft)
	})
}

func TestGrantSaysNothingOfAnOlderAssignment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		r.peer.silence(errors.New("cut off"))
		time.Sleep(time.Minute)
		r.peer.mu.Lock()
		r.peer.down, r.peer.ahead = nil, 5
		r.peer.mu.Unlock()
		for range 600 {
			time.Sleep(100 * time.Millisecond)
			if r.speaks(1) {
				t.Fatal("it speaks by an assignment that is older than the grant")
			}
		}
		r.peer.set(r.elsewhere(5, 1))
		r.await("it to speak by the new assignment", func() bool { return r.speaks(1) })
	})
}

func TestNodeWaitsForALeaseBeforeItStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.Fail("Leases.Renew", -1, errors.New("the kernel cannot"))
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.await("it to say what it waits for", func() bool {
			o := r.peer.last(model.KindNode)
			return o != nil && strings.Contains(o.Message, "the leader has not confirmed yet")
		})
		time.Sleep(time.Minute)
		if d, _ := r.host.Domains().List(t.Context()); len(d) != 0 {
			t.Errorf("without a lease there is %+v", d)
		}
		r.host.Heal("Leases.Renew")
		r.ready()
	})
}

func TestALeaseThatIsNotNeededAnyMoreIsLiftedAlsoAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		r.host.Fail("Leases.Renew", -1, errors.New("no buffer space"))
		r.peer.set(r.cluster(2, 1)) // its disk has moved to its host
		time.Sleep(time.Minute)
		r.host.Heal("Leases.Renew")
		r.await("it to speak", func() bool { return r.speaks(1) })
	})
}

func TestRestartedAgentLeavesLeasesAsTheyAre(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		time.Sleep(leaseEvery)
		r.peer.silence(errors.New("nobody leads"))
		r.end()
		r.start()
		defer r.end()
		time.Sleep(5 * time.Second)
		if !r.speaks(1) {
			t.Error("a restart took its lease away")
		}
		time.Sleep(6 * time.Second)
		if r.speaks(1) {
			t.Error("it has no lease any more, and speaks")
		}
		r.host.ForgetLeases() // as after the first start of a version with leases
		time.Sleep(leasePatience)
		if r.speaks(1) {
			t.Error("it never had a lease, and speaks")
		}
	})
}

func TestNodesGoOnForMinutesWhenTheAgentIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		r.end()
		time.Sleep(9 * time.Minute)
		if !r.speaks(1) {
			t.Error("its agent was stopped nine minutes ago, and it is silent")
		}
		time.Sleep(time.Minute)
		if r.speaks(1) {
			t.Error("after ten minutes it still speaks, and may run elsewhere")
		}
		r.start()
		defer r.end()
		r.await("it to speak again", func() bool { return r.speaks(1) })
	})
}

func TestHostWithoutSuchNodesAsksForNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1)) // its disk is here
		r.ready()
		r.peer.silence(errors.New("cut off"))
		time.Sleep(time.Minute)
		if !r.speaks(1) || r.peer.asked != 0 {
			t.Errorf("it speaks: %v, and a lease was asked for %d times", r.speaks(1), r.peer.asked)
		}
	})
}
