package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// dataUsedBy is an assignment of a data volume that another host uses.
func dataUsedBy(host string, generation uint64) model.Assignment {
	as := blank(generation, 1<<30)
	as.Volumes[0].Access = []model.AccessWork{{Host: host, Addr: "192.0.2.2", User: host, Secret: secretOf(generation)}}
	return as
}

func (r *rig) wantVolume(state string, generation uint64) {
	r.t.Helper()
	if o := r.peer.last(model.KindVolume); o == nil || o.State != state || o.Generation != generation {
		r.t.Errorf("the volume is reported as %+v, want %s in generation %d", o, state, generation)
	}
}

func TestHostWhoseTargetHangsIsNotBlindAndRunsItsNodes(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(dataUsedBy("h2", 1))
		r.host.Hang("Targets.*", -1)
		for range 20 {
			if time.Sleep(15 * time.Second); r.agent.Blind() {
				t.Fatal("it calls itself blind")
			}
		}
		as := r.elsewhere(2, 1)
		as.Volumes = dataUsedBy("h2", 1).Volumes
		r.peer.set(as)
		r.awaitNode(model.ObjReady)
		r.wantVolume(model.ObjReady, 1)
	})
}

func TestNoFenceIsConfirmedWhileTheTargetHangs(t *testing.T) {
	for name, next := range map[string]model.Assignment{"another host gets the volume": dataUsedBy("h3", 2), "nobody gets it": blank(2, 1<<30)} {
		for _, restarts := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				withStore(t, func(t *testing.T, r *rig) {
					r.follow(dataUsedBy("h2", 1))
					r.host.Hang("Targets.*", -1)
					if restarts { // the new process has never seen the export
						r.end()
						r.start()
					}
					r.follow(next)
					time.Sleep(10 * time.Minute)
					r.wantVolume(model.ObjWorking, 2)
					r.host.Heal("*")
					time.Sleep(2 * time.Minute)
					r.wantVolume(model.ObjReady, 2)
				})
			})
		}
	}
}

func TestHostWhoseTargetHangsGivesARecoveryTheCauseAndNoAnswer(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(dataUsedBy("h2", 1))
		r.host.Hang("Targets.*", -1)
		r.peer.set(model.Assignment{Version: 100, Era: 1, Hold: "h1"})
		time.Sleep(5 * time.Minute)
		if held := r.peer.takeHoldings(); len(held) > 0 || !strings.Contains(r.agent.Unobserved(), "iSCSI target") {
			t.Errorf("it answers %+v, and gives the cause %q", held, r.agent.Unobserved())
		}
	})
}

func TestHostKnowsThatItsFrontendWaitsForAFullStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		if why := r.agent.FrontendTrouble(res); why != "" {
			t.Errorf("of a ready frontend it says %q", why)
		}
		r.host.Fail("Domains.Ensure", -1, hostops.ErrBusy)
		r.host.Fail("Domains.Resume", -1, hostops.ErrBusy)
		r.host.Pause(res, "frontend")
		r.awaitNode(model.ObjPaused)
		if why := r.agent.FrontendTrouble(res); !strings.Contains(why, "store is full") {
			t.Errorf("of a paused frontend it says %q", why)
		}
	})
}
