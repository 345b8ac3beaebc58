package control

import (
	"testing"
	"time"

	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

func TestJobsAreStuckOnlyAfterTheyWereSeenToWait(t *testing.T) {
	q := jobqueue.Queue{Jobs: []jobqueue.Jobs{{Count: 1, Need: jobqueue.Need{Workers: 1}}}, Idle: []string{"compute-0"}}
	var f queueSeen
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	stuckIn := func(d time.Duration) bool {
		now = now.Add(d)
		stuck := f.stuck(&model.Reservation{}, q, now)
		f.at = now
		return stuck
	}
	if stuckIn(0) || stuckIn(3*stuckAfter) {
		t.Fatal("a jump of the cluster's time counts as waiting")
	}
	for waited := autoscaleAgain; waited <= stuckAfter; waited += autoscaleAgain {
		if stuck := stuckIn(autoscaleAgain); stuck != (waited == stuckAfter) {
			t.Fatalf("after %v: stuck is %t", waited, stuck)
		}
	}
}
