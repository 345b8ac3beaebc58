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
	"vcn/internal/precopy"
	"vcn/test/refsite"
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

func (r *rig) send(m model.Migration) error { return r.sendTo(m, io.Discard) }

func (r *rig) sendTo(m model.Migration, link io.Writer) error {
	synctest.Wait()
	return r.agent.SendMemory(r.t.Context(), ticket(&m), func(context.Context) hostops.Outgoing { return hostops.Outgoing{Memory: link} })
}

// slowLink takes a MiB a second. It breaks after so many bytes, unless that is 0.
type slowLink struct{ breaksAfter, passed int }

func (l *slowLink) Write(b []byte) (int, error) {
	if l.passed += len(b); l.breaksAfter > 0 && l.passed > l.breaksAfter {
		return 0, io.ErrClosedPipe
	}
	time.Sleep(time.Duration(len(b)) * time.Second >> 20)
	return len(b), nil
}

func TestFrontendIsNotPausedForAsLongAsAWorker(t *testing.T) {
	for _, frontend := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			r := readyRig(t)
			defer r.end()
			r.host.RewriteMemory("res-1", "frontend", 50<<20)
			r.peer.set(r.powered(2, func(n *model.NodeWork) { n.Migration, n.Frontend = &outward, frontend }))
			err := r.sendTo(outward, &slowLink{})
			if frontend && !errors.Is(err, precopy.ErrTooSlow) || !frontend && err != nil {
				t.Errorf("frontend: %v; a pause of 50 to 100 s: %v", frontend, err)
			}
			r.stays(map[bool]hostops.DomainState{true: hostops.DomainRunning, false: hostops.DomainPaused}[frontend])
			if got := r.node().Pause; got != "" {
				t.Errorf("frontend: %v; it is said to have gone on after a pause %s", frontend, got)
			}
		})
	}
}

func TestPauseIsReportedWhenTheLinkBreaksDuringIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		r.host.RewriteMemory("res-1", "frontend", 20<<20)
		r.peer.set(r.powered(2, migrates(outward)))
		if err := r.sendTo(outward, &slowLink{breaksAfter: 27 << 20}); !errors.Is(err, io.ErrClosedPipe) {
			t.Fatal(err)
		}
		r.stays(hostops.DomainRunning)
		if got := r.node().Pause; !strings.HasPrefix(got, "for 7") {
			t.Errorf("it was paused %q, want 7 s", got)
		}
	})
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

const wholeMemory = `{"Node": "res-1/frontend", "Ready": true, "Size": [1, 536870912], "PausedFor": 5000000000}`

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
		if got := r.node().Pause; !strings.HasPrefix(got, "for 2m5") {
			t.Errorf("it was paused %q, want 5 s on its old host and two minutes here", got)
		}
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

func TestReferenceSiteHasTimeForItsSlowestMigration(t *testing.T) {
	const gigabit = 110 << 20
	copying := time.Duration(precopy.LiveCopiesMax*refsite.WorkerMemoryBytes/gigabit) * time.Second
	if bound := poolLimits[moveSteps].timeMax; copying+precopy.WorkerPauseMax > bound {
		t.Errorf("at 1 Gbit/s a worker may be copied for %v, and the step ends after %v", copying, bound)
	}
}
