package agent

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

var (
	outward = model.Migration{From: "h1", To: "h2", Index: 7, Generation: 2, Secret: "0123456789ab"}
	inward  = model.Migration{From: "h2", To: "h1", Index: 7, Generation: 1, Secret: "0123456789ab"}
)

func migrates(m model.Migration) func(*model.NodeWork) {
	return func(n *model.NodeWork) { n.Migration = &m }
}

// stays fails unless the node is in that state after the agent had all the time.
func (r *rig) stays(want hostops.DomainState) {
	r.t.Helper()
	time.Sleep(time.Minute)
	if d := r.domain(); d.State != want {
		r.t.Fatalf("it is %+v, want it %s", d, want)
	}
}

func (r *rig) send(m model.Migration) error {
	synctest.Wait()
	return r.agent.SendMemory(r.t.Context(), ticket(&m), nil, func(context.Context) io.Writer { return io.Discard })
}

func TestSentNodeGoesOnOnlyWhenItsMigrationIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		if err := r.send(outward); !errors.Is(err, ErrNoOffer) {
			t.Errorf("before the migration: %v", err)
		}
		r.peer.set(r.powered(2, migrates(outward)))
		if err := r.send(model.Migration{Index: 7, Secret: "a wrong secret"}); !errors.Is(err, ErrNoOffer) {
			t.Errorf("with another ticket: %v", err)
		}
		if err := r.send(outward); err != nil {
			t.Fatal(err)
		}
		r.stays(hostops.DomainPaused)
		r.peer.set(r.cluster(3, 1))
		r.stays(hostops.DomainRunning)
		if n := r.calls("Domains.Ensure"); n != 1 {
			t.Errorf("it was started %d times", n)
		}
	})
}

func TestMigrationInterruptsASlowUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		pass(time.Minute)
		r.host.Delay("Guests.Run", 1, 2*offerPatience)
		r.peer.set(r.grown(2, 1, 1))
		r.await("the update to begin", func() bool { return r.node().Message == "updating its configuration" })
		moving := r.grown(3, 1, 1)
		migrates(outward)(&moving.Nodes[0])
		r.peer.set(moving)
		pass(time.Second)
		if err := r.send(outward); err != nil {
			t.Fatal(err)
		}
		r.peer.set(r.grown(4, 1, 1))
		r.await("the update after a migration that was given up", func() bool { return r.hosts() == "frontend compute-0" })
	})
}

func TestNodeIsNotStartedAnewWhileItsCopyMayGoOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		r.peer.set(r.powered(2, migrates(outward)))
		synctest.Wait()
		r.host.Crash("res-1", "frontend")
		r.stays(hostops.DomainCrashed)
		r.awaitNode(model.ObjOff)
	})
}

// receiving is a new host that gets this stream.
func receiving(t *testing.T, memory string) *rig {
	r := newRig(t, fake.Config{})
	r.peer.memories = map[string]string{"h2/" + ticket(&inward): memory}
	r.start()
	r.peer.set(r.powered(1, migrates(inward)))
	return r
}

const wholeMemory = `{"Node": "res-1/frontend", "Ready": true, "Size": [1, 536870912]}`

func TestCopyGoesOnAfterTheSwitchAndTheFence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := receiving(t, wholeMemory)
		defer r.end()
		r.awaitNode(model.ObjArrived)
		r.stays(hostops.DomainPaused)
		switched := inward
		switched.Switched = true
		r.peer.set(r.powered(2, func(n *model.NodeWork) { n.Migration, n.Run = &switched, false }))
		r.stays(hostops.DomainPaused)
		r.peer.set(r.powered(3, migrates(switched)))
		r.awaitNode(model.ObjReady)
		r.peer.set(r.cluster(4, 1))
		r.stays(hostops.DomainRunning)
		if n := r.calls("Domains.Ensure"); n != 0 {
			t.Errorf("it was started %d times", n)
		}
	})
}

// The old host was lost after the migration had been given up, and this host has heard only of that.
func TestCopyOfAMigrationThatWasGivenUpNeverGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := receiving(t, wholeMemory)
		defer r.end()
		r.awaitNode(model.ObjArrived)
		r.peer.set(r.cluster(2, 1))
		r.awaitNode(model.ObjReady)
		if r.calls("Domains.Resume") != 0 || r.calls("Domains.Ensure") != 1 {
			t.Errorf("the calls were %q", r.host.Calls())
		}
	})
}

func TestBrokenStreamFailsTheMigration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := receiving(t, wholeMemory[:20])
		defer r.end()
		r.awaitNode(model.ObjFailed)
	})
}

// restless is a node whose memory changes for ever, and a hypervisor that waits for its end.
type restless struct {
	hostops.Domains
	sent int64
}

func (r *restless) Read(b []byte) (int, error) {
	r.sent += int64(len(b))
	return len(b), nil
}

func (*restless) Receive(_ context.Context, _ hostops.DomainSpec, memory io.Reader, _ io.WriteCloser) error {
	_, err := io.Copy(io.Discard, memory)
	return errors.Join(err, io.ErrUnexpectedEOF)
}

func TestCopyThatDoesNotConvergeIsGivenUp(t *testing.T) {
	node := &restless{}
	err := receiveMemory(t.Context(), node, hostops.DomainSpec{MemoryBytes: 256 << 20}, node, nil, func(string) {})
	if err == nil || !strings.Contains(err.Error(), "faster than the network copies it: 5 times its 256 MiB") || node.sent != 5*256<<20 {
		t.Errorf("after %d MiB: %v", node.sent>>20, err)
	}
}
