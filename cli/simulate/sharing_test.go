package simulate

import (
	"math"
	"testing"
	"time"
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
