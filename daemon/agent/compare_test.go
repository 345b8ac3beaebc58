package agent

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/jobqueue"
)

// comparedRig has a frontend with three workers, whose scheduler says what the test sets.
type comparedRig struct {
	*rig
	mu    sync.Mutex
	says  string
	asked int
	told  []string // the downtimes of the last comparison
}

func newComparedRig(t *testing.T) *comparedRig {
	r := &comparedRig{rig: newRig(t, fake.Config{})}
	r.compareEvery = CompareEvery
	r.host.Handle(timeoutProgram, func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.asked++
		r.told = c.Args[slices.Index(c.Args, "-s")+2:]
		return hostops.GuestResult{Stdout: []byte(r.says + "complete\n")}
	})
	r.start()
	r.peer.set(r.draining(1))
	pass(2 * time.Minute)
	return r
}

func (r *comparedRig) timesAsked() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.asked
}

func (r *comparedRig) lastTold() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.told, "; ")
}

func (r *comparedRig) say(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.says = text
}

func (r *comparedRig) wantReport(after time.Duration, want string) {
	r.t.Helper()
	if pass(after); r.node().Workers != want {
		r.t.Errorf("the report has %q, want %q", r.node().Workers, want)
	}
}

func (r *comparedRig) lifts() int { return r.calls("Guests.Run res-1/frontend " + drainProgram) }

func TestFrontendPacksOnlyAfterItsEditsAreCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		copyEnds := func(result hostops.GuestResult) {
			r.host.Handle("/bin/sh", func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult { return result })
		}
		copyEnds(hostops.GuestResult{Exit: 1, Stderr: []byte("No space left on device")})
		r.peer.set(r.draining(2, "frontend"))
		r.await("the cause", func() bool { return strings.Contains(r.drained("frontend").Message, "No space left") })
		if packing := r.host.Drained(res, "frontend"); len(packing) > 0 {
			t.Errorf("it packs without the edits: %v", packing)
		}
		copyEnds(hostops.GuestResult{})
		pass(5 * time.Minute)
		if o := r.drained("frontend"); o.State != model.ObjReady {
			t.Errorf("the frontend has not packed: %+v", o)
		}
	})
}

func TestIdleSchedulerIsAskedOnceAMinuteAndIsNoNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		asked, lifts := r.timesAsked(), r.lifts()
		r.wantReport(time.Hour, "")
		if n := r.timesAsked() - asked; n < 50 || n > 60 || r.lifts() != lifts {
			t.Errorf("in an hour it was asked %d times, and told %d times to lift drains", n, r.lifts()-lifts)
		}
	})
}

func TestDrainThatArrivesAfterItsGiveBackIsLifted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		late := hostops.GuestCommand{Args: []string{drainProgram, "sync", "vcn: moves to another host", "compute-1"}}
		if _, err := r.host.Guests().Run(t.Context(), res, "frontend", 1, late); err != nil || len(r.host.Drained(res, "frontend")) != 1 {
			t.Fatalf("the worker is not drained: %v", err)
		}
		r.say("leftover compute-1 vcn: moves to another host\n")
		r.wantReport(90*time.Second, "")
		if d := r.host.Drained(res, "frontend"); len(d) > 0 {
			t.Errorf("these are still drained: %v", d)
		}
		r.wantReport(3*time.Minute, "leftover compute-1 vcn: moves to another host\n") // the scheduler has not obeyed
	})
}

func TestDrainThatVcnWantsIsNeitherLiftedNorReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		r.peer.set(r.draining(2, "compute-1"))
		r.say("leftover compute-1 vcn: leaves the cluster\n")
		r.wantReport(10*time.Minute, "")
		if d := r.host.Drained(res, "frontend"); len(d) != 1 {
			t.Errorf("these are drained: %v", d)
		}
	})
}

func TestSchedulerThatCannotBeAskedIsToldToLiftDrainsNowAndThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		r.say("unchecked\n")
		lifts := r.lifts()
		if r.wantReport(time.Hour, ""); r.lifts()-lifts < 5 || r.lifts()-lifts > 6 {
			t.Errorf("it was told %d times in an hour", r.lifts()-lifts)
		}
	})
}

func TestOnlyTroubleThatLastsOrThatAPersonHasCausedIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		lifts := r.lifts()
		r.say("drained compute-0,stranger bad fan\ndown compute-2 Not responding\n")
		r.wantReport(70*time.Second, "drained compute-0 bad fan\n")
		r.wantReport(3*time.Minute, "drained compute-0 bad fan\ndown compute-2 Not responding\n")
		r.say("silent\n")
		r.wantReport(70*time.Second, "drained compute-0 bad fan\ndown compute-2 Not responding\n")
		r.wantReport(3*time.Minute, "silent\n")
		r.say("")
		r.wantReport(70*time.Second, "")
		if r.lifts() != lifts {
			t.Error("it was told to lift drains")
		}
	})
}

func TestJobsAreReportedToRunUntilTheSlotEndsAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		as := r.draining(2)
		c := as.Clusters[res]
		c.End = time.Now().Truncate(time.Hour).Add(48 * time.Hour)
		as.Clusters[res] = c
		r.peer.set(as)
		earlier := c.End.Add(-time.Hour).Unix()
		r.say(fmt.Sprintf("until %d compute-[0-1]\nuntil 9999999999 compute-1\n", earlier-100))
		r.wantReport(70*time.Second, fmt.Sprintf("until %d compute-0\nuntil %d compute-1\n", earlier, c.End.Unix()))
	})
}

func TestSchedulerIsToldAtOnceOfTheDowntimesOfWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newComparedRig(t)
		defer r.end()
		start := time.Now().Add(24 * time.Hour)
		span := fmt.Sprint(start.Unix(), start.Unix()+3600)
		for i, step := range []struct{ nodes, want string }{
			{"", span + " ALL"},
			{"frontend compute-0 compute-1", span + " compute-[0-1]"},
			{"compute-0 compute-1 compute-2", span + " ALL"},
			{"frontend", ""},
		} {
			as := r.draining(uint64(2 + i))
			c := as.Clusters[res]
			c.Downtimes = []model.Downtime{{Start: start, End: start.Add(time.Hour), Nodes: strings.Fields(step.nodes)}}
			as.Clusters[res] = c
			r.peer.set(as)
			if pass(6 * time.Second); r.lastTold() != step.want {
				t.Errorf("of a downtime of %q it is told %q, want %q", step.nodes, r.lastTold(), step.want)
			}
		}
	})
}

func TestJobsThatAwaitAShutdownGetNoExtraWorkers(t *testing.T) {
	now := time.Now()
	for in, want := range map[time.Duration]string{
		3 * time.Hour:    "jobs 1 1 1 0 0 600\njobs 1 1 1 0 0 7200\njobs 1 1 1 0 0 0\n",
		90 * time.Minute: "jobs 1 1 1 0 0 600\njobs 1 1 1 0 0 0\n",
		30 * time.Minute: "jobs 1 1 1 0 0 600\n",
	} {
		c := model.ClusterWork{Elastic: []api.WorkerGroup{{UpTo: 4, NodeShape: api.NodeShape{CPUs: 1}}},
			Downtimes: []model.Downtime{{Start: now.Add(in), End: now.Add(in + time.Hour)}}}
		said := jobqueue.Parse("jobs 1 1 1 0 0 600\njobs 1 1 1 0 0 7200\njobs 1 1 1 0 0 0\n")
		if got := (queueState{}).with(said, c, now).text; got != want {
			t.Errorf("%s before a shutdown the report has %q, want %q", in, got, want)
		}
	}
}
