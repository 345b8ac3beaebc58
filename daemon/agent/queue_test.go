package agent

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/jobqueue"
	"vcn/rolls/guestapi"
)

func TestQueueReportHasOnlyWhatChangesThePlan(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	end := now.Add(time.Hour)
	c := model.ClusterWork{Elastic: []api.WorkerGroup{{UpTo: 2, NodeShape: api.NodeShape{CPUs: 1}}},
		Nodes: []model.Node{{Name: "c-0", CPUs: 1}, {Name: "c-1", CPUs: 1, Until: end}}, Ends: map[string]time.Time{"c-1": end}}
	until := func(d time.Duration) string { return fmt.Sprintf("until %d c-[0-1]\n", now.Add(d).Unix()) }
	for _, tc := range []struct{ said, first, later string }{
		{"busy c-[0-1]\n" + until(time.Hour), "busy c-1\n", "busy c-1\n"},
		{"busy c-1\n" + until(time.Hour+time.Second), "busy c-1\nuntil 1800003660 c-1\n", "busy c-1\nuntil 1800003660 c-1\n"},
		{"out c-[0-9]\n", "busy c-1\n", "busy c-1\nout c-1\n"},
		{"jobs 9 1 1 0 0 60 on=c-1\nbusy c-1\nout c-0\n", "jobs 3 1 1 0 0 60 on=c-1\nbusy c-[0-1]\n", "jobs 3 1 1 0 0 60 on=c-1\nbusy c-[0-1]\nout c-0\n"},
		{"unreadable\nsoon\nscheduled\n", "", "idle c-1\n"},
	} {
		first := queueState{}.with(jobqueue.Parse(tc.said), c, now)
		later := first.with(jobqueue.Parse(tc.said), c, now.Add(time.Minute))
		if first.text != tc.first || later.text != tc.later {
			t.Errorf("for %q the host reports %q and then %q, want %q and %q", tc.said, first.text, later.text, tc.first, tc.later)
		}
	}
	c.Drain = []model.DrainWork{{Node: "c-1"}}
	said := jobqueue.Parse("out c-1")
	if got := (queueState{}).with(said, c, now).with(said, c, end).text; got != "busy c-1\n" {
		t.Errorf("for a worker that vcn has drained the host reports %q", got)
	}
}

func TestQueueIsReportedAsUnreadableAfterAWhile(t *testing.T) {
	now := time.Now()
	for _, lastAnswer := range []string{"", "busy c-1\n"} {
		s := queueState{text: lastAnswer}.withoutAnswer(now, now.Add(90*time.Second))
		if s.text != lastAnswer {
			t.Errorf("after one failure the host reports %q, want %q", s.text, lastAnswer)
		}
		if s = s.withoutAnswer(now.Add(2*time.Minute), now.Add(2*time.Minute)); s.text != "unreadable\n" {
			t.Errorf("after two minutes the host reports %q", s.text)
		}
	}
}

// queueQuestions runs a frontend that becomes autoscaled after a while. Its queue changes whenever the host asks, and has
// the given text. The function returns when the host asked for the queue in the first minute after that.
func queueQuestions(t *testing.T, text string) (times []time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		var began time.Time
		r.host.Handle(guestapi.QueueWait.Path(), func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
			return hostops.GuestResult{Stdout: []byte("mark")}
		})
		r.host.Handle(timeoutProgram, func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
			if !slices.Contains(c.Args, guestapi.QueueProgram) {
				return hostops.GuestResult{}
			}
			times = append(times, time.Since(began))
			return hostops.GuestResult{Stdout: []byte(text)}
		})
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		r.await("the frontend", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
		time.Sleep(20 * time.Second)
		as := r.cluster(2, 1)
		c := as.Clusters["res-1"]
		c.Elastic = []api.WorkerGroup{{Name: "compute", UpTo: 2}}
		as.Clusters["res-1"], began = c, time.Now()
		r.peer.set(as)
		time.Sleep(time.Minute)
	})
	return times
}

func TestQueueIsAskedAtOnceAndThenAtASteadyPace(t *testing.T) {
	waiting := jobqueue.Queue{Jobs: []jobqueue.Jobs{{Count: 1, Need: jobqueue.Need{Workers: 1}}}}
	for name, c := range map[string]struct {
		text   string
		atOnce int
	}{
		"no job waits": {"", 1 + int(queueCredit/queueEvery)},
		"a job waits":  {waiting.String(), 1},
	} {
		times := queueQuestions(t, c.text)
		if early := slices.IndexFunc(times, func(d time.Duration) bool { return d > time.Second }); early != c.atOnce {
			t.Errorf("%s: %d questions in the first second, want %d: %v", name, early, c.atOnce, times)
		}
		if most := c.atOnce + int(time.Minute/queueEvery); len(times) > most || len(times) < most-1 {
			t.Errorf("%s: %d questions in a minute, want about %d", name, len(times), most)
		}
	}
}
