package agent

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// powered is the cluster with something decided of its node's power.
func (r *rig) powered(version uint64, change func(n *model.NodeWork)) model.Assignment {
	as := r.cluster(version, 1)
	change(&as.Nodes[0])
	return as
}

// domain is the node's, which must exist.
func (r *rig) domain() hostops.Domain {
	r.t.Helper()
	d, err := r.host.Domains().List(r.t.Context())
	if err != nil || len(d) != 1 {
		r.t.Fatalf("domains are %+v, %v", d, err)
	}
	return d[0]
}

func (r *rig) awaitNode(state string) {
	r.t.Helper()
	r.await("the node to be "+state, func() bool { return r.peer.stateOf(model.KindNode) == state })
}

func restarts(n uint64) func(*model.NodeWork) { return func(w *model.NodeWork) { w.Restarts = n } }

func TestNodeIsRestartedOnceForEachTimeThatItIsAskedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		first := r.domain().Started
		time.Sleep(time.Second)
		r.peer.set(r.powered(2, restarts(1)))
		r.await("the node to be ready anew", func() bool {
			return r.domain().Started.After(first) && r.peer.stateOf(model.KindNode) == model.ObjReady
		})
		second := r.domain().Started
		if r.calls("Domains.Shutdown") != 1 || r.domain().Generation != 1 {
			t.Errorf("it is %+v and was stopped %d times", r.domain(), r.calls("Domains.Shutdown"))
		}
		r.end() // vcnd restarts: what was done is not done again
		r.start()
		defer r.end()
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		if now := r.domain(); now.Started != second || now.State != hostops.DomainRunning {
			t.Errorf("after a restart of the agent it is %+v, was started at %v", now, second)
		}
	})
}

func TestRestartThatTheAgentDidNotFinishIsFinishedByTheNext(t *testing.T) {
	for name, broken := range map[string]string{"while it powers off": "Domains.Shutdown", "before it starts": "Domains.Ensure"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := readyRig(t)
				first := r.domain().Started
				time.Sleep(time.Second)
				r.host.Hang(broken, 1)
				before := r.calls(broken)
				r.peer.set(r.powered(2, restarts(1)))
				r.await("the agent to be in the middle of it", func() bool { return r.calls(broken) > before })
				r.end()
				r.start()
				defer r.end()
				r.await("the node to be ready anew", func() bool {
					return r.domain().Started.After(first) && r.peer.stateOf(model.KindNode) == model.ObjReady
				})
			})
		})
	}
}

func TestStoppedNodeStaysOffWhateverRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		off := func(w *model.NodeWork) { w.Off = true }
		r.peer.set(r.powered(2, off))
		r.awaitNode(model.ObjOff)
		stays := func(when string) {
			t.Helper()
			time.Sleep(5 * time.Minute)
			synctest.Wait()
			if d := r.domain(); d.State != hostops.DomainOff {
				t.Fatalf("%s it is %+v", when, d)
			}
		}
		stays("at first")
		r.end()
		r.host.Reboot()
		r.peer.mu.Lock()
		r.peer.down = errors.New("no peer answers")
		r.peer.mu.Unlock()
		r.start()
		defer r.end()
		stays("after a restart of its host, which is alone,")
		r.peer.mu.Lock()
		r.peer.down = nil
		r.peer.mu.Unlock()
		stays("with peers again")
		r.peer.set(r.powered(3, restarts(1)))
		r.awaitNode(model.ObjReady)
		if n := r.calls("Domains.Shutdown"); n != 1 {
			t.Errorf("it was stopped %d times, want once", n)
		}
	})
}

// TestRunningNodeIsNotPoweredOffOnTheWordOfTheKeptCopy: it may have been started again since.
func TestRunningNodeIsNotPoweredOffOnTheWordOfTheKeptCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		r.end()
		as := r.powered(1, func(w *model.NodeWork) { w.Off, w.Restarts = true, 3 })
		if err := keepIn(r.dir, as); err != nil {
			t.Fatal(err)
		}
		r.peer.down = errors.New("no peer answers")
		r.start()
		defer r.end()
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		if d := r.domain(); d.State != hostops.DomainRunning {
			t.Errorf("it is %+v", d)
		}
	})
}

func TestPowerOffIsNotKeptWaiting(t *testing.T) {
	for name, c := range map[string]struct {
		hangs string                  // what the agent is busy with
		first func(w *model.NodeWork) // what makes it so
		then  func(w *model.NodeWork) // what is to overtake it
	}{
		"by a guest that does not power off": {"", func(w *model.NodeWork) { w.Off = true }, func(w *model.NodeWork) { w.Off, w.Cut = true, true }},
		"by a start that hangs":              {"Domains.Ensure", restarts(1), func(w *model.NodeWork) { w.Restarts, w.Off = 1, true }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, fake.Config{StopAfter: -1})
				r.start()
				defer r.end()
				r.peer.set(r.cluster(1, 1))
				r.awaitNode(model.ObjReady)
				if c.hangs != "" {
					r.host.Hang(c.hangs, 1)
				}
				before := r.calls(c.hangs)
				r.peer.set(r.powered(2, c.first))
				r.await("the agent to be busy", func() bool {
					return r.peer.stateOf(model.KindNode) != model.ObjReady && (c.hangs == "" || r.calls(c.hangs) > before)
				})
				began := time.Now()
				r.peer.set(r.powered(3, c.then))
				r.awaitNode(model.ObjOff)
				if took := time.Since(began); took > 5*time.Second {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}
