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

// wantNodeAfter lets time pass, and checks the node's report.
func (r *rig) wantNodeAfter(d time.Duration, state, message, repair string) {
	r.t.Helper()
	pass(d)
	o := r.peer.last(model.KindNode)
	if o.State != state || !strings.Contains(o.Message, message) || !strings.Contains(o.Repair, repair) {
		r.t.Fatalf("the node is %+v; want %s, %q, and the repair %q", o, state, message, repair)
	}
}

func (r *rig) wantStarts(want int) {
	r.t.Helper()
	if got := r.calls("Domains.Ensure"); got != want {
		r.t.Fatalf("the node was started %d times, want %d", got, want)
	}
}

func TestANodeIsNotReadyWithoutItsBridgeAndIsPutBackOnIt(t *testing.T) {
	for bridge, network := range map[string]string{"br-pub": "public", hostops.BridgeName(100): "private"} {
		synctest.Test(t, func(t *testing.T) {
			r := readyRig(t)
			defer r.end()
			remake := r.host.DeleteBridge(bridge)
			r.wantNodeAfter(35*time.Second, model.ObjFailed, "no "+network+" network: the bridge "+bridge+" is missing", "")
			remake()
			r.wantNodeAfter(20*time.Second, model.ObjReady, "", "connected to "+bridge)
			r.wantStarts(1)
		})
	}
}

func TestANodeIsNotReadyWhileItsNetworkCannotBeRepaired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		r.host.Fail("Networks.Ensure", -1, errors.New("network is down"))
		r.host.BreakNetwork(100, "the underlay is down")
		r.wantNodeAfter(35*time.Second, model.ObjFailed, "no private network: the underlay is down", "")
		r.host.Heal("Networks.Ensure")
		r.wantNodeAfter(time.Minute, model.ObjReady, "", "")
	})
}

func TestAFencedNodeIsNeitherReattachedNorFreedByAFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.ready()
		r.peer.silence(errors.New("cut off"))
		pass(time.Minute)
		r.host.DeleteBridge("br-pub")()
		r.host.ForgetLeases()
		pass(leaseEvery)
		if r.speaks(1) {
			t.Error("it speaks after the flush")
		}
		pass(time.Minute)
		if r.calls("Connections.Reattach") > 0 {
			t.Error("it was reattached without a lease")
		}
		r.peer.silence(nil)
		r.wantNodeAfter(time.Minute, model.ObjReady, "", "connected to br-pub")
	})
}

// withEachInitiator runs a test with a ready node whose disk is on another host.
func withEachInitiator(t *testing.T, test func(*testing.T, *remoteRig)) {
	for _, initiator := range []string{"kernel", "qemu"} {
		t.Run(initiator, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRemoteRig(t)
				if initiator == "qemu" {
					r.initiators = nil
				}
				r.up()
				defer r.end()
				test(t, r)
			})
		})
	}
}

func TestANodeWaitsForASilentPortalAndIsNeverRestarted(t *testing.T) {
	withEachInitiator(t, func(t *testing.T, r *remoteRig) {
		r.host.CutStorage(true)
		r.wantNodeAfter(14*time.Second, model.ObjReady, "", "")
		r.wantNodeAfter(10*time.Second, model.ObjPaused, "cannot reach the portal 192.0.2.5:3260", "")
		pass(20 * time.Minute)
		r.host.CutStorage(false)
		r.wantNodeAfter(10*time.Second, model.ObjReady, "", "")
		r.wantStarts(1)
	})
}

func TestANodeIsRestartedOnceWhenItsNewPortalAnswers(t *testing.T) {
	withEachInitiator(t, func(t *testing.T, r *remoteRig) {
		as := r.remote(2, 1)
		as.Nodes[0].Portal = "192.0.2.6:3260"
		r.host.CutStorage(true)
		r.peer.set(as)
		r.wantNodeAfter(5*time.Minute, model.ObjPaused, "it restarts when its host can reach 192.0.2.6:3260", "")
		if r.calls("Domains.Shutdown")+r.calls("Domains.Stop") > 0 {
			t.Fatal("it was powered off although it cannot start")
		}
		r.host.CutStorage(false)
		r.wantNodeAfter(5*time.Minute, model.ObjReady, "", "from 192.0.2.5:3260 to 192.0.2.6:3260")
		r.wantStarts(2)
	})
}
