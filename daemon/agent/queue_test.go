package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/rolls/guestapi"
)

// saying makes a program of the guests print what the test stores. It fails while that is "fail".
func saying(r *rig, program, text string) (says *atomic.Pointer[string], calls *atomic.Int64) {
	says, calls = new(atomic.Pointer[string]), new(atomic.Int64)
	says.Store(&text)
	r.host.Handle(program, func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
		if program == timeoutProgram && !slices.Contains(c.Args, guestapi.QueueProgram) {
			return hostops.GuestResult{Exit: 1}
		}
		if calls.Add(1); *says.Load() == "fail" {
			return hostops.GuestResult{Exit: 1}
		}
		return hostops.GuestResult{Stdout: []byte(*says.Load())}
	})
	return says, calls
}

func TestTheQueueIsReportedWithoutWhatCannotMatter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		says, _ := saying(r, timeoutProgram, "")
		r.start()
		defer r.end()
		as := r.cluster(1, 1)
		c := as.Clusters[res]
		c.Elastic = []api.WorkerGroup{{Name: "compute", UpTo: 4, NodeShape: api.NodeShape{CPUs: 1, Memory: api.GiB}}}
		worker := model.Node{Name: "compute-0", Role: api.RoleWorker, Group: "compute", CPUs: 1, MemoryBytes: 1 << 30, PrivateMAC: "02:76:63:00:00:03", PrivateIP: "10.64.0.2"}
		extra := worker
		extra.Name, extra.PrivateMAC, extra.PrivateIP, extra.Until = "compute-1", "02:76:63:00:00:04", "10.64.0.3", fsm.Forever
		c.Nodes = append(c.Nodes, worker, extra)
		as.Clusters[res] = c
		r.peer.set(as)
		r.await("the frontend", func() bool { return r.node().State == model.ObjReady })
		pass(resyncEvery)
		for _, step := range []struct {
			says  string
			after time.Duration
			want  string
		}{
			{"busy compute-[0-9],stranger\njobs 5000 1 1 0 0 60\nidle compute-0\nhello", 5 * time.Second, "jobs 7 1 1 0 0 60\nbusy compute-[0-1]\n"},
			{"fail", time.Minute, "jobs 7 1 1 0 0 60\nbusy compute-[0-1]\n"},
			{"busy compute-[0-1]\nopen compute-[0-9]", 15 * time.Second, "busy compute-1\nopen compute-1\n"},
			{"busy compute-0", 50 * time.Second, ""},
			{"busy compute-0", 20 * time.Second, "idle compute-1\n"},
			{"fail", 3 * time.Minute, ""},
		} {
			says.Store(&step.says)
			if pass(step.after); r.node().Queue != step.want {
				t.Errorf("%s after %q the report has %q, want %q", step.after, step.says, r.node().Queue, step.want)
			}
		}
		as = r.cluster(2, 1)
		c.Elastic, c.ExtraFor = nil, time.Hour
		as.Clusters[res] = c
		r.peer.set(as)
		says.Store(new("jobs 1 1 1 0 0 60\nbusy compute-1\nopen compute-1"))
		if pass(time.Minute); r.node().Queue != "busy compute-1\nopen compute-1\n" {
			t.Errorf("without upTo the report has %q, want the worker of the open-ended job", r.node().Queue)
		}
	})
}

func TestAFrontendWithoutUpToIsNotAskedForItsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		_, calls := saying(r, timeoutProgram, "jobs 1 1 1 0 0 60")
		if pass(time.Hour); calls.Load() != 0 || r.node().Queue != "" {
			t.Errorf("asked %d times, and reported %q", calls.Load(), r.node().Queue)
		}
	})
}

func TestANodeIsQuietWithoutLoadAndUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		says, calls := saying(r, inUseProgram, "unused\n")
		r.inUseEvery = InUseEvery
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		expect := func(when string, after time.Duration, quiet bool) {
			t.Helper()
			if pass(after); r.node().Quiet != quiet {
				t.Errorf("%s after %s: quiet is %v", after, when, !quiet)
			}
		}
		if expect("the boot", 4*time.Minute, false); calls.Load() > 0 {
			t.Error("a node is asked that was in use a moment ago")
		}
		expect("the boot", 3*time.Minute, true)
		r.host.Use(res, "frontend", func(m *hostops.Meter) { m.CPUTime += 20 * time.Second })
		expect("load", api.LoadStep+time.Second, false)
		expect("load", 6*time.Minute, true)
		says.Store(new("a session\n"))
		expect("a login", 2*time.Minute, false)
		says.Store(new("fail"))
		expect("the last answer", time.Hour, false)
	})
}

func TestANodeWhoseAgentIsAwayIsNotAskedWhetherItIsInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.inUseEvery = InUseEvery
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		pass(time.Minute)
		r.host.Silence(res, "frontend", true)
		if pass(10 * time.Minute); r.calls("Guests.Run res-1/frontend "+inUseProgram) > 0 {
			t.Error("it is asked")
		}
	})
}

func TestAFrontendThatCanWaitIsAskedWhenItsQueueChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, changed := newRig(t, fake.Config{}), make(chan struct{})
		says, calls := saying(r, timeoutProgram, "")
		r.host.Handle(guestapi.QueueWait.Path(), func(ctx context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
			if wait, _ := time.ParseDuration(c.Args[1] + "s"); c.Args[2] == "17" {
				select {
				case <-changed:
				case <-time.After(wait):
				case <-ctx.Done():
				}
			}
			return hostops.GuestResult{Stdout: []byte("17\n")}
		})
		r.start()
		defer r.end()
		as := r.cluster(1, 1)
		c := as.Clusters[res]
		c.Elastic = []api.WorkerGroup{{Name: "compute", UpTo: 4, NodeShape: api.NodeShape{CPUs: 1, Memory: api.GiB}}}
		as.Clusters[res] = c
		r.peer.set(as)
		if pass(time.Hour); calls.Load() != 12 {
			t.Errorf("an empty queue was asked %d times in an hour", calls.Load())
		}
		const job = "jobs 1 1 1 0 0 60\n"
		for _, step := range []struct {
			says, want string
			asked      int64 // in the next minute, at least
		}{{job, job, 4}, {"soon\n", "", 4}, {"", "", 0}, {"fail", "", 15}} {
			says.Store(&step.says)
			changed <- struct{}{}
			if pass(2 * time.Second); r.node().Queue != step.want {
				t.Errorf("after %q the report has %q", step.says, r.node().Queue)
			}
			calls.Store(0)
			if pass(time.Minute); calls.Load() < step.asked || calls.Load() > 2*step.asked {
				t.Errorf("after %q it was asked %d times in a minute", step.says, calls.Load())
			}
		}
	})
}
