package agent

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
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
