package simulate

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// A job for eight workers runs for an hour, and beside it and after it one for one worker runs for ten.
func TestElasticClustersBookLittleMoreThanTheirJobsUse(t *testing.T) {
	jobs := []Request{{At: t0, Length: 2 * time.Hour, Runs: time.Hour, Workers: 8}, {At: t0.Add(time.Hour), Length: 12 * time.Hour, Runs: 10 * time.Hour, Workers: 1}}
	for mode, booked := range map[Clusters]float64{ClustersFixed: 9 * 11, ClustersElastic: 11 + 8 + 10} {
		r := play(t, Scenario{Hosts: []Host{box(16)}, Policy: PolicyBook, Mode: mode, Lead: 2 * m, Requests: jobs})
		if h := r.CoreHours; r.Refused+r.Cut > 0 || h.Used != 18 || math.Abs(h.Booked-booked) > 1 {
			t.Errorf("%s: %+v with %d refused and %d cut, want some %v booked", mode, *h, r.Refused, r.Cut, booked)
		}
	}
}

func TestNoJobIsCutAndNoPromiseBrokenOnCrowdedHosts_NoRace(t *testing.T) {
	s := centre(150, 2*day, 2, PolicyWait, 1)
	s.Mode = ClustersElastic
	if r := play(t, s); r.Cut > 0 || r.Waited == 0 {
		t.Errorf("%d jobs were cut, and %d have waited", r.Cut, r.Waited)
	}
}

func TestAJobThatNoSlotHoldsDoesNotKeepItsCluster(t *testing.T) {
	for _, mode := range []Clusters{ClustersFixed, ClustersElastic} {
		trace, err := ReadTrace(strings.NewReader("1 1767225600 0 3600 4 -1 -1 4 4294967295 -1 1 1 1 -1 1 -1 -1 -1\n"), TraceOptions{Lead: 2 * m})
		if err != nil || trace.Unlimited != 1 || trace.Requests[0].At.Year() != 2026 {
			t.Fatalf("%+v, %v", trace, err)
		}
		s := Scenario{Hosts: []Host{box(16)}, Policy: PolicyBook, Mode: mode, Lead: 2 * m, Requests: trace.Requests}
		if r := play(t, s); r.Refused > 0 || r.CoreHours.Booked > 6 {
			t.Errorf("%s, without a limit: %d refused, and %+v", mode, r.Refused, r.CoreHours)
		}
		s.Requests[0].Length, s.Requests[0].Limit = api.SlotLengthMax, api.SlotLengthMax
		if r := play(t, s); r.CoreHours.Booked > 6 {
			t.Errorf("%s, with the longest limit: %+v", mode, r.CoreHours)
		}
	}
}

func TestTheJobsOfSacctAreATrace(t *testing.T) {
	trace, err := ReadTrace(strings.NewReader(`JobID|Account|Submit|Elapsed|Timelimit|AllocCPUS
7|physics|2026-03-01T09:00:00|01:00:00|1-00:00:00|4
7.batch|physics|2026-03-01T09:00:00|01:00:00||4
8_1|art|2026-03-01T10:00:00|00:10:00|UNLIMITED|1
9|art|2026-03-01T10:00:00|00:00:00|Partition_Limit|0
`), TraceOptions{})
	got := fmt.Sprintln(trace.Skipped, err)
	for _, q := range trace.Requests {
		got += fmt.Sprintln(q.At.Format(time.DateTime), q.Project, q.Workers, q.Runs, q.Length)
	}
	if want := "1 <nil>\n2026-03-01 09:00:00 group-1 4 1h0m0s 24h0m0s\n2026-03-01 10:00:00 group-2 1 10m0s 10m0s\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if _, err := ReadTrace(strings.NewReader("JobID|AllocCPUS|State\n1|1|COMPLETED\n"), TraceOptions{}); err == nil || !strings.Contains(err.Error(), "submit: want a column") {
		t.Errorf("without times: %v", err)
	}
}

func TestAnOddLineOfSacctSpoilsNoOther(t *testing.T) {
	const heading, rest = "JobID|JobName|Account|Submit|Elapsed|AllocCPUS|Constraints\n", "|art|2026-03-01T09:00:00|01:00:00|4|"
	for name, c := range map[string]struct {
		line             string
		jobs, unreadable int
	}{
		"a bar in the name":        {"2|zcat|sort|uniq" + rest, 3, 0},
		"a bar in the constraints": {"2|plot" + rest + "amd|intel", 3, 0},
		"bars in both":             {"2|zcat|sort" + rest + "amd|intel", 2, 1},
		"control characters":       {"2|\x1b[1m\rplot" + rest, 3, 0},
		"a line break in the name": {"2|two\nlines" + rest, 2, 2},
		"no time":                  {"2|plot|art|Unknown|01:00:00|4|", 2, 1},
		"a very long name":         {"2|" + strings.Repeat("x", 200_000) + rest, 2, 1},
	} {
		trace, err := ReadTrace(strings.NewReader(heading+"1|first"+rest+"\n"+c.line+"\n3|last"+rest), TraceOptions{})
		if err != nil || len(trace.Requests) != c.jobs || trace.Unreadable.Count != c.unreadable {
			t.Errorf("%s: %d jobs and %+v, %v", name, len(trace.Requests), trace.Unreadable, err)
		}
		for _, q := range trace.Requests {
			if q.Project != "group-1" || q.Workers != 4 {
				t.Errorf("%s: a job of %s has %d workers", name, q.Project, q.Workers)
			}
		}
	}
}
