package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// moving returns an assignment in which the frontend's disk is mirrored from its own host to the storage host.
func (r *remoteRig) moving(version uint64) model.Assignment {
	r.peer.mu.Lock()
	r.peer.epoch = "before"
	r.peer.mu.Unlock()
	target := r.remote(version, 1).Nodes[0].DiskWork
	as := r.cluster(version, 1)
	as.Transfers = []model.TransferWork{{
		Kind: model.TransferMove, Way: model.WayMirror, Stage: model.StageCopying, Try: version, From: "h1", To: "storage",
		User:   model.DiskUser{Reservation: "res-1", Node: "frontend", Host: "h1", Generation: 1},
		Copies: []model.CopyWork{{Source: volumeID, Target: model.VolumeWork{ID: volumeID}, Open: target}},
	}}
	return as
}

// staysBlocked lets a volume refuse the frontend's writes for a minute.
func (r *rig) staysBlocked(volume string) {
	r.t.Helper()
	for range 20 {
		r.host.PauseOn("res-1", "frontend", volume)
		time.Sleep(3 * time.Second)
		if o := r.peer.last(model.KindNode); o.State != model.ObjPaused || !o.Blocked || o.BlockedBy != volume {
			r.t.Fatalf("a node that %s blocks is reported as %+v", volume, o)
		}
	}
}

func TestBlockedNodeIsNotReadyAtEachTryToResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteRig(t)
		r.start()
		defer r.end()
		r.peer.set(r.mounting(1, 1<<30))
		r.await("the node to be ready", r.ready)
		r.staysBlocked(homesID)
		if n := r.calls("Domains.Ensure"); n < 4 || n > 12 {
			t.Errorf("%d tries in a minute", n)
		}
		r.await("the node to be ready again", r.ready)
	})
}

func TestBlockedNodeGoesOnWithItsMovedDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteRig(t)
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		r.await("the node to be ready", r.ready)
		started := r.domain().Started
		r.staysBlocked(volumeID)
		r.host.Pause("res-1", "frontend")
		r.peer.set(r.moving(2))
		time.Sleep(time.Minute)
		if d := r.domain(); !d.Blocked || r.peer.stateOf(model.KindMirror) != model.ObjReady {
			t.Fatalf("before the switch it is %+v, and its copy %+v", d, r.peer.last(model.KindMirror))
		}
		stale := seen{domains: map[string]hostops.Domain{"res-1/frontend": r.domain()}}
		switched := r.remote(3, 1)
		switched.Nodes[0].Storage = "storage"
		r.peer.set(switched)
		r.await("the node to go on", r.ready)
		spec, _ := r.host.Spec("res-1", "frontend")
		late := &Agent{cfg: Config{Domains: r.host.Domains(), Initiators: r.initiators}} // a try to resume, by a look from before the pivot
		if err := late.attachDisks(t.Context(), stale, &spec, func(string) {}); err != nil {
			t.Fatal(err)
		}
		r.staysBlocked(volumeID) // by the new store, with which the kernel has no session
		r.await("the node to go on again", r.ready)
		if d := r.domain(); !d.Started.Equal(started) || len(d.Targets) != 1 {
			t.Errorf("it has restarted, or has its old disk: %+v", d)
		}
	})
}

func TestNodeThatWaitsForTheLostTargetOfAMirrorNamesRemedyAndDeadline(t *testing.T) {
	for name, stick := range map[string]func(*remoteRig){
		"the mirror does not end": func(r *remoteRig) { r.host.Fail("Mirrors.Unmirror", -1, hostops.ErrBusy) },
		"the hypervisor hangs":    func(r *remoteRig) { r.host.Delay("Mirrors.Unmirror", -1, time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRemoteRig(t)
				r.start()
				defer r.end()
				r.peer.set(r.cluster(1, 1))
				r.await("the node to be ready", r.ready)
				started := r.domain().Started
				r.host.Delay("Mirrors.Mirrored", 1, time.Hour)
				r.peer.set(r.moving(2))
				r.await("the copy to begin", func() bool { return r.calls("Mirrors.Mirrored") > 0 })
				stick(r)
				r.peer.set(r.cluster(3, 1))
				time.Sleep(mirrorStuckMax - time.Minute)
				if o := r.peer.last(model.KindNode); o.State != model.ObjPaused || !o.Blocked || !strings.HasSuffix(o.Message, `frontend --now", or its host does so at 00:10 UTC`) {
					t.Errorf("it is reported as %+v", o)
				}
				time.Sleep(4 * time.Minute)
				if !r.ready() || r.domain().Started.Equal(started) {
					t.Errorf("after the deadline it is %+v", r.peer.last(model.KindNode))
				}
			})
		})
	}
}
