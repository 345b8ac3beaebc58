package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

func (r *jobsRig) RecordJobUse(_ context.Context, use model.JobUse) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.noLeader {
		return errors.New("no host leads")
	}
	r.uses = append(r.uses, use)
	return nil
}

// hasUsed gives the frontend one figure.
func (r *jobsRig) hasUsed(cpuSeconds int) {
	r.locked(func() {
		r.saysUse.Stdout = fmt.Appendf(nil, `{"meter":7,"figures":[{"day":20000,"uid":2000,"cpu":%d}]}`, cpuSeconds)
	})
}

// useAfter lets time pass, and returns the core seconds of the records since the last call.
func (r *jobsRig) useAfter(d time.Duration) (cpuSeconds []int64) {
	pass(d)
	r.locked(func() {
		for _, use := range r.uses {
			cpuSeconds = append(cpuSeconds, use.Figures[0].Cores)
		}
		r.uses = nil
	})
	return cpuSeconds
}

func TestRisingUseIsRecordedSeldomAndUseAtRestSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		for minute := range 65 {
			r.hasUsed(1 + minute)
			pass(time.Minute)
		}
		if got := r.useAfter(0); len(got) < 5 || len(got) > 7 {
			t.Errorf("an hour of jobs has the records %v", got)
		}
		r.hasUsed(100)
		if got := r.useAfter(5 * time.Minute); !slices.Equal(got, []int64{100}) {
			t.Errorf("five minutes after the last job, the records are %v", got)
		}
		if got := r.useAfter(90 * time.Minute); !slices.Equal(got, []int64{100}) {
			t.Errorf("for a restored state, it repeats %v", got)
		}
	})
}

func TestTheLastUseWaitsForALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		r.hasUsed(5)
		r.locked(func() { r.noLeader = true })
		r.release()
		pass(10 * time.Minute)
		r.locked(func() { r.noLeader = false })
		if got := r.useAfter(time.Hour); !slices.Equal(got, []int64{5}) || !slices.Equal(r.askedUse, []string{"last-use"}) {
			t.Errorf("after the questions %q, the records are %v", r.askedUse, got)
		}
	})
}

func TestAnOlderFrontendIsAskedForItsUseOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		r.locked(func() { r.saysUse = hostops.GuestResult{Exit: guestapi.ExitUsage} })
		if got := r.useAfter(time.Hour); len(got) > 0 || len(r.askedUse) != 1 {
			t.Errorf("after the questions %q, the records are %v", r.askedUse, got)
		}
	})
}
