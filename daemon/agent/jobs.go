package agent

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// The agent asks its frontends for their last jobs: now and then, and once more before each stops for good. It hands an
// answer to the leader only if that differs from the one before.

const (
	// jobsEvery is the shortest time between two questions to a frontend.
	jobsEvery = 2 * time.Minute
	// jobsBytesPerMinute bounds what one cluster adds to the log. After a long answer the next question comes later.
	jobsBytesPerMinute = 8 << 10
	jobsPoll           = 10 * time.Second
	jobsTimeMax        = 20 * time.Second
	// finalJobsLife is how long the last answer of a frontend waits for a leader.
	finalJobsLife = 24 * time.Hour
)

// JobRecorder hands the jobs of a cluster, and their use, to the leader.
type JobRecorder interface {
	RecordJobs(ctx context.Context, record model.JobRecord) error
	RecordJobUse(ctx context.Context, use model.JobUse) error
}

// jobsState is what is known of one frontend's jobs. Agent.mu guards it.
type jobsState struct {
	busy   bool
	unable bool // its rolls keep no history
	next   time.Time
	sent   string          // the digest of the jobs that the state has; empty if nothing was sent
	final  model.JobRecord // its last answer, from the time when it was taken
	use    useState        // only the goroutine that has set busy touches it
}

// probeJobs hands start the work for each frontend that is due. It returns the pause before the next round.
func (a *Agent) probeJobs(ctx context.Context, start func(work func())) time.Duration {
	var due []func()
	here := map[hostops.LeasedNode]bool{}
	a.mu.Lock()
	for _, n := range a.assign.Nodes {
		if !n.Frontend || !askable(n) || a.assign.Clusters[n.Reservation].Opening {
			continue
		}
		node := leasedNode(n)
		here[node] = true
		if s := a.jobs[node]; s == nil || s.final.Final { // it has been resumed
			a.jobs[node] = &jobsState{next: time.Now().Add(jobsEvery)}
		} else if s.begin() {
			due = append(due, func() { a.followJobs(ctx, n, s) })
		}
	}
	for node, s := range a.jobs {
		switch {
		case here[node]:
		case !s.final.Final, time.Since(s.final.Taken) > finalJobsLife:
			delete(a.jobs, node)
		case s.begin():
			due = append(due, func() { a.sendFinalJobs(ctx, node, s) })
		}
	}
	a.mu.Unlock()
	for _, work := range due {
		start(work)
	}
	return jobsPoll
}

// begin marks a frontend as busy if it is due.
func (s *jobsState) begin() bool {
	if s.busy || s.unable || s.next.After(time.Now()) {
		return false
	}
	s.busy = true
	return true
}

// followJobs asks a frontend that runs. After a failure the next question makes up for it.
func (a *Agent) followJobs(ctx context.Context, n model.NodeWork, s *jobsState) {
	record, err := a.askJobs(ctx, n)
	a.mu.Lock()
	sent, isCurrent := s.sent, a.jobs[leasedNode(n)] == s // else its final answer was faster
	a.mu.Unlock()
	wait, sum := jobsEvery, digest(record.Jobs)
	if err == nil && isCurrent && record.Jobs != "" && sum != sent {
		if err = a.sendJobs(ctx, record); err == nil {
			sent, wait = sum, max(wait, time.Duration(len(record.Jobs))*time.Minute/jobsBytesPerMinute)
		}
	}
	if err != nil {
		a.log.Debug("cannot record jobs", "reservation", n.Reservation, "err", err)
	}
	if !absent(err) {
		a.followUse(ctx, n, &s.use)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	s.busy, s.unable, s.sent, s.next = false, absent(err), sent, time.Now().Add(wait)
}

// recordFinalJobs asks a frontend that is about to stop. It stops also if it does not answer, or if no host leads.
func (a *Agent) recordFinalJobs(ctx context.Context, n model.NodeWork) {
	// Both questions run at once, so that a frontend that hangs delays its end no longer than one would.
	var use model.JobUse
	var asking sync.WaitGroup
	asking.Go(func() { use, _ = a.askUse(ctx, n, "last-use") })
	record, _ := a.askJobs(ctx, n)
	asking.Wait()
	if record.Jobs == "" && len(use.Figures) == 0 {
		return
	}
	record.Final, record.Taken = true, time.Now().UTC()
	s := &jobsState{busy: true, final: record, use: useState{read: use}}
	a.mu.Lock()
	a.jobs[leasedNode(n)] = s
	a.mu.Unlock()
	a.sendFinalJobs(ctx, leasedNode(n), s)
}

func (a *Agent) sendFinalJobs(ctx context.Context, node hostops.LeasedNode, s *jobsState) {
	var err error
	if s.final.Jobs != "" {
		err = a.sendJobs(ctx, s.final)
	}
	if err == nil && len(s.use.read.Figures) > 0 {
		err = a.sendUse(ctx, s.use.read)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.log.Debug("cannot record the last jobs", "reservation", node.Reservation, "err", err)
		s.busy, s.next = false, time.Now().Add(max(jobsPoll, time.Since(s.final.Taken)))
	} else if a.jobs[node] == s {
		delete(a.jobs, node)
	}
}

func (a *Agent) sendJobs(ctx context.Context, record model.JobRecord) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	return a.cfg.Jobs.RecordJobs(ctx, record)
}

// Jobs asks a frontend of this host for its last jobs. Nobody logs in for that.
func (a *Agent) Jobs(ctx context.Context, reservation string) (model.JobRecord, error) {
	a.mu.Lock()
	nodes := a.assign.Nodes
	a.mu.Unlock()
	i := slices.IndexFunc(nodes, func(n model.NodeWork) bool { return n.Reservation == reservation && n.Frontend && askable(n) })
	if i < 0 {
		return model.JobRecord{}, errors.New("its frontend does not run on this host")
	}
	return a.askJobs(ctx, nodes[i])
}

// askJobs returns a frontend's answer, fit to be stored and shown.
func (a *Agent) askJobs(ctx context.Context, n model.NodeWork) (model.JobRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, jobsTimeMax)
	defer cancel()
	out, err := a.inGuest(ctx, n, nil, guestapi.JobHistory.Path(), "print")
	if err != nil {
		return model.JobRecord{}, err
	}
	return model.JobRecord{Reservation: n.Reservation, Taken: time.Now().UTC(), Jobs: guestapi.FormatJobHistory(guestapi.ParseJobHistory(out))}, nil
}
