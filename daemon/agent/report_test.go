package agent

import (
	"testing"
	"time"

	"vcn/fsm/model"
)

func TestLargeReportsAndASlowLeaderLengthenThePause(t *testing.T) {
	for _, c := range []struct {
		objects    int
		took, want time.Duration
	}{
		{2, time.Millisecond, reportGapMin},
		{100, time.Millisecond, 1500 * time.Millisecond},
		{2, 200 * time.Millisecond, 800 * time.Millisecond},
		{5000, time.Minute, reportGapMax},
	} {
		if got := reportGap(model.HostReport{Objects: make([]model.Object, c.objects)}, c.took); got != c.want {
			t.Errorf("%d objects, taken in %v: %v, want %v", c.objects, c.took, got, c.want)
		}
	}
}
