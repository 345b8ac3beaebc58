package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/rolls/guestapi"
)

// jobsRig has a frontend with a history of jobs, and stands in for the leader that records them.
type jobsRig struct {
	*rig
	mu       sync.Mutex
	says     hostops.GuestResult
	asked    int
	noLeader bool
	records  []model.JobRecord
	saysUse  hostops.GuestResult
	askedUse []string
	uses     []model.JobUse
}

func newJobsRig(t *testing.T) *jobsRig {
	r := &jobsRig{rig: newRig(t, fake.Config{})}
	r.host.Handle(guestapi.JobHistory.Path(), func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
		r.mu.Lock()
		defer r.mu.Unlock()
		if command := c.Args[1]; command != "print" {
			r.askedUse = append(r.askedUse, command)
			return r.saysUse
		}
		r.asked++
		return r.says
	})
	r.jobs = r
	r.start()
	r.peer.set(r.cluster(1, 1))
	r.await("the frontend", func() bool { return r.node().State == model.ObjReady })
	return r
}

func (r *jobsRig) RecordJobs(_ context.Context, record model.JobRecord) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.noLeader {
		return errors.New("no host leads")
	}
	r.records = append(r.records, record)
	return nil
}

func (r *jobsRig) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// has gives the frontend one job of each of so many accounts.
func (r *jobsRig) has(accounts int, name string) {
	var jobs []guestapi.Job
	for i := range accounts {
		jobs = append(jobs, guestapi.Job{ID: fmt.Sprint(i), Name: name, Account: fmt.Sprint("student", i), State: guestapi.JobRunning})
	}
	r.locked(func() { r.says.Stdout = []byte("no job\n" + guestapi.FormatJobHistory(jobs)) })
}

// recordedAfter lets time pass, and returns all that was recorded so far.
func (r *jobsRig) recordedAfter(d time.Duration) (records []model.JobRecord) {
	pass(d)
	r.locked(func() { records = slices.Clone(r.records) })
	return records
}

func (r *jobsRig) release() {
	as := r.cluster(2, 1)
	as.Nodes, as.Clusters = nil, nil
	as.Farewells = []model.FarewellWork{{Reservation: res, Node: "frontend", Generation: 1, Notices: []model.NoticeWork{{ID: "end", Text: "it ends"}}}}
	r.peer.set(as)
}

func TestJobsAreRecordedOnlyWhenTheyHaveChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		if got := r.recordedAfter(time.Hour); len(got) > 0 {
			t.Errorf("a cluster without jobs has the records %+v", got)
		}
		r.has(1, "fit")
		if got := r.recordedAfter(time.Hour); len(got) != 1 || got[0].Final || !strings.HasPrefix(got[0].Jobs, "student0|") {
			t.Errorf("one job has the records %+v", got)
		}
		r.locked(func() { r.noLeader = true })
		r.has(1, "plot")
		pass(time.Hour)
		r.locked(func() { r.noLeader = false })
		if got := r.recordedAfter(3 * time.Minute); len(got) != 2 || !strings.Contains(got[1].Jobs, "plot") {
			t.Errorf("after an hour without a leader, the records are %+v", got)
		}
	})
}

func TestABusyClassAddsLittleToTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		const minutes = 240
		for minute := range minutes {
			r.has(guestapi.JobHistoryMax, fmt.Sprint("exercise-", minute))
			pass(time.Minute)
		}
		records, size := r.recordedAfter(0), 0
		for _, record := range records[1:] {
			size += len(record.Jobs)
		}
		if len(records) < minutes/20 || size > minutes*jobsBytesPerMinute {
			t.Errorf("%d records have %d bytes", len(records), size)
		}
	})
}

func TestTheFinalJobsWaitForALeaderButTheFrontendDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		r.has(1, "long")
		r.locked(func() { r.noLeader = true })
		r.release()
		if pass(5 * time.Second); len(r.host.Inventory().Domains) > 0 {
			t.Error("the frontend still runs")
		}
		pass(10 * time.Minute)
		r.locked(func() { r.noLeader = false })
		if got := r.recordedAfter(time.Hour); len(got) != 1 || !got[0].Final || !strings.Contains(got[0].Jobs, "long") {
			t.Errorf("the records are %+v", got)
		}
	})
}

func TestAFrontendWithoutAHistoryIsAskedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newJobsRig(t)
		defer r.end()
		r.locked(func() { r.says = hostops.GuestResult{Exit: 127} })
		got := r.recordedAfter(time.Hour)
		r.locked(func() {
			if len(got) > 0 || r.asked != 1 {
				t.Errorf("after %d questions the records are %+v", r.asked, got)
			}
		})
	})
}
