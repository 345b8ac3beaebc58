package frontendtest

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"vcn/rolls/guestapi"
)

// Queue stands in for a frontend's answers about jobs. Its method Run is a value for Frontends.Run.
type Queue struct {
	mu   sync.Mutex
	jobs []guestapi.Job
}

// Submit adds a job, and gives it the next id.
func (q *Queue) Submit(j guestapi.Job) guestapi.Job {
	q.mu.Lock()
	defer q.mu.Unlock()
	j.ID, j.Submitted = fmt.Sprint(len(q.jobs)+1), time.Now()
	q.jobs = slices.Insert(q.jobs, 0, j)
	return j
}

// StartAll starts the jobs that wait.
func (q *Queue) StartAll() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range q.jobs {
		if j := &q.jobs[i]; j.State == guestapi.JobWaiting {
			j.State, j.Reason, j.LacksWorkers = guestapi.JobRunning, "", false
			j.Nodes, j.Started, j.Ready = "compute-0", time.Now(), j.App != ""
		}
	}
}

// Run answers one request.
func (q *Queue) Run(account, command string, stdio io.ReadWriter) int {
	var r guestapi.JobsRequest
	if command != guestapi.UserJobs.Path()+" ask" || json.NewDecoder(stdio).Decode(&r) != nil {
		return statusNotRun
	}
	fmt.Fprintln(stdio, "a greeting of the account's shell")
	_ = json.NewEncoder(stdio).Encode(q.answer(account, r))
	return 0
}

func (q *Queue) answer(account string, r guestapi.JobsRequest) (a guestapi.JobsAnswer) {
	if s := r.Start; s != nil {
		a.Jobs = append(a.Jobs, q.Submit(guestapi.Job{Name: s.Command, Account: account, App: s.App, CPUs: s.CPUs,
			State: guestapi.JobWaiting, Reason: "it waits for a worker", LacksWorkers: true}))
		return a
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, j := range q.jobs {
		switch {
		case j.Account != account && !r.Admin:
		case j.ID == r.Cancel:
			q.jobs[i].State, q.jobs[i].Ready, q.jobs[i].Ended = guestapi.JobCancelled, false, time.Now()
			return guestapi.JobsAnswer{}
		case j.ID == r.Output:
			return guestapi.JobsAnswer{Path: "/home/" + account + "/slurm-" + j.ID + ".out", Text: "output of " + j.Name + "\n"}
		default:
			a.Jobs = append(a.Jobs, j)
		}
	}
	if r.Cancel != "" || r.Output != "" {
		return guestapi.JobsAnswer{Refusal: "the scheduler does not know this job", NotFound: true}
	}
	a.Workers = []guestapi.JobSize{{CPUs: 4, MemoryMiB: 7168, GPUs: 1}}
	return a
}
