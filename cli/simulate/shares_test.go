package simulate

import (
	"math"
	"testing"
	"time"

	"vcn/api"
)

// rival is a project whose queue is never empty.
type rival struct {
	name          string
	weight, cores int // the cores are those of one worker
	width         int // workers of one job
}

// fullQueues returns a site of four hosts with 32 cores and a new site's policies. Each project begins with enough
// jobs to fill it, and adds half as many again each hour as its share could run. Jobs have a limit of an hour, and end
// up to five minutes earlier, so that they do not end all at once.
func fullQueues(span time.Duration, rivals []rival) Scenario {
	s := Scenario{Hosts: []Host{{Name: "box", Count: 4, Classes: allClasses, CPUs: 32, Memory: 256 * api.GiB, Storage: 4 * api.TiB}},
		Policy: PolicyBook, Mode: ClustersStanding, Lead: 2 * m, ExtraFor: ExtraForDefault, KeepFree: KeepFreeDefault, Weights: map[string]int{}}
	for _, r := range rivals {
		s.Weights[r.name] = r.weight
		jobs, toFill := 0, 128/float64(r.cores*r.width)
		for at := time.Duration(0); at <= span; at += time.Hour {
			for ; float64(jobs) < toFill*(1+1.5*shareOf(r, rivals)*(at.Hours()+1)); jobs++ {
				s.Requests = append(s.Requests, Request{At: t0.Add(at), Project: r.name, Length: time.Hour, Runs: time.Hour - time.Duration(jobs%6)*m,
					Workers: r.width, Shape: api.NodeShape{CPUs: r.cores, Memory: api.Quantity(r.cores) * api.GiB}})
			}
		}
	}
	return s
}

func shareOf(r rival, rivals []rival) float64 {
	sum := 0
	for _, other := range rivals {
		sum += other.weight
	}
	return float64(r.weight) / float64(sum)
}

// checkFullQueues judges by the core hours of the jobs, up to the time when the last ones are submitted.
func checkFullQueues(t *testing.T, span time.Duration, rivals ...rival) {
	report := play(t, fullQueues(span, rivals))
	if report.Cut+report.Refused > 0 {
		t.Errorf("%d jobs were cut, and %d never ran", report.Cut, report.Refused)
	}
	// A tenth of the site stays free, and each project has a frontend of one core.
	used, allowed := report.CoreHours.UsedInTrace, (128*0.9-float64(len(rivals)))*span.Hours()
	t.Logf("jobs used %.1f%% of the cores that extra workers may have", 100*used/allowed)
	if used < 0.85*allowed || used > allowed {
		t.Errorf("jobs used %.0f of %.0f core hours, want 85%% to all", used, allowed)
	}
	for _, r := range rivals {
		got := groupNamed(t, report, r.name).UsedInTrace / used / shareOf(r, rivals)
		t.Logf("%s got %.1f%% of its share", r.name, 100*got)
		if math.Abs(got-1) > 0.1 {
			t.Errorf("%s got %.2f times its share, want 0.9 to 1.1", r.name, got)
		}
	}
}

func TestFullQueuesUseTheSiteAndShareItByWeight_NoRace(t *testing.T) {
	const week = 7 * day
	t.Run("unequal weights and workers", func(t *testing.T) {
		checkFullQueues(t, week, rival{"art", 1, 2, 1}, rival{"biology", 2, 4, 1}, rival{"physics", 3, 8, 1})
	})
	t.Run("the smallest share has the largest workers", func(t *testing.T) {
		checkFullQueues(t, week, rival{"art", 1, 16, 1}, rival{"biology", 2, 8, 1}, rival{"physics", 5, 4, 1})
	})
	t.Run("wide jobs beside narrow ones", func(t *testing.T) {
		checkFullQueues(t, week, rival{"art", 1, 4, 1}, rival{"physics", 2, 8, 4})
	})
}
