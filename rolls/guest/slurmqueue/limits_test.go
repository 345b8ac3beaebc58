package slurmqueue

import (
	"strings"
	"testing"
)

// The waiting arrays differ in their time limits. They have five or nine tasks.
func TestLimitsBoundTheJobsThatGetWorkers(t *testing.T) {
	want := map[int]int{
		300: 1, // MaxJobsPerUser=2, and one job runs
		360: 3, // MaxTRESPerUser=cpu=6, for tasks of two CPUs
		420: 3, // GrpTRES=cpu=3 of the user's account
		480: 1, // MaxJobsPerUser=1 of the partition's QOS goes first
		540: 3, // MaxJobsPerUser=3 of a QOS with OverPartQOS
	}
	q := limitedCluster(t).Queue()
	for _, jobs := range q.Jobs {
		if jobs.Count != want[jobs.Seconds] {
			t.Errorf("%d jobs of %d seconds get workers, want %d", jobs.Count, jobs.Seconds, want[jobs.Seconds])
		}
	}
	if len(q.Jobs) != len(want) {
		t.Errorf("the queue is %q", q)
	}
}

func TestReasonsNameTheLimit(t *testing.T) {
	s := limitedCluster(t)
	s.limits = parseLimits(strings.Replace(fixture(t, "limits/assoc_mgr.txt"), "MaxJobsPU=2(1)", "MaxJobsPU=2(2)", 1))
	got := s.Explain([]string{"126", "127_[1-5]", "128"})
	for id, want := range map[string]string{
		"126":       "it waits for the license solver",
		"127_[1-5]": "it would exceed the limit MaxJobs=2 of the QOS two",
		"128":       "it asks for more than the limit MaxWall=30 of the QOS short allows",
	} {
		if got[id] != (Explanation{Reason: want}) {
			t.Errorf("%s: %+v, want %q", id, got[id], want)
		}
	}
}

func TestLimitsThatAreNotEnforcedDoNotCount(t *testing.T) {
	s := limitedCluster(t)
	s.settings["AccountingStorageEnforce"] = "associations"
	if q := s.Queue(); q.Jobs[0].Count != 5 {
		t.Errorf("the queue is %q", q)
	}
}
