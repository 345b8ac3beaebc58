package agent

import (
	"context"
	"maps"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/jobqueue"
	"vcn/rolls"
)

// The agent asks the frontends of clusters with upTo for their queues. Like the question for free space, this runs
// beside the loop, which hears only of answers that differ.

const (
	// queueEvery is the shortest time between two questions to a frontend. One that takes long to answer is left alone
	// queueRest times as long.
	queueEvery   = 3 * time.Second
	queueRest    = 3
	queueTimeMax = 30 * time.Second
	// queueLife is how long an answer counts while later questions fail. A scheduler restarts when workers join.
	queueLife = 2 * time.Minute
)

// queueState is what is known of one frontend's queue.
type queueState struct {
	ready    bool // the frontend has booted
	asking   bool
	next     time.Time            // when to ask again
	answered time.Time            // when text was the answer
	text     string               // for the report
	free     map[string]time.Time // since when each extra worker has had no job
}

// probeQueues hands start a question for each frontend that is due. It returns the pause before the next round.
func (a *Agent) probeQueues(ctx context.Context, start func(ask func())) time.Duration {
	as, due, some := a.queuesDue()
	for _, n := range due {
		start(func() { a.askQueue(ctx, n, as.Clusters[n.Reservation]) })
	}
	if !some {
		return resyncEvery
	}
	return queueEvery / 6
}

// LookAtQueues asks the frontends that are due, one after the other. Whoever calls it instead of Run drives time, as with Look.
func (a *Agent) LookAtQueues(ctx context.Context) {
	a.probeQueues(ctx, func(ask func()) { ask() })
}

// queuesDue returns the frontends to ask now, and whether this host has any with a queue to follow.
func (a *Agent) queuesDue() (as model.Assignment, due []model.NodeWork, some bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	here := map[hostops.LeasedNode]bool{}
	for _, n := range a.assign.Nodes {
		if c := a.assign.Clusters[n.Reservation]; !n.Frontend || len(c.Elastic) == 0 || c.Opening {
			continue
		}
		here[leasedNode(n)] = true
		if q := a.queues[leasedNode(n)]; q.ready && askable(n) && !q.asking && !q.next.After(time.Now()) {
			q.asking, due = true, append(due, n)
			a.queues[leasedNode(n)] = q
		}
	}
	maps.DeleteFunc(a.queues, func(n hostops.LeasedNode, q queueState) bool { return !here[n] && !q.asking })
	return a.assign, due, len(here) > 0
}

// queueOf returns what a node that is ready reports of its queue. From then on it is asked.
func (in diffInput) queueOf(n model.NodeWork) string {
	q := in.queues[leasedNode(n)]
	if n.Frontend && len(in.assign.Clusters[n.Reservation].Elastic) > 0 {
		q.ready = true
		in.queues[leasedNode(n)] = q
	}
	return q.text
}

// askable reports whether programs may be run in a node, by its assignment.
func askable(n model.NodeWork) bool {
	return n.Run && !n.Imported && !n.Off && !n.Stop && n.Migration == nil
}

func (a *Agent) askQueue(ctx context.Context, n model.NodeWork, c model.ClusterWork) {
	ctx, cancel := context.WithTimeout(ctx, queueTimeMax)
	defer cancel()
	began := time.Now()
	out, err := a.inGuest(ctx, n, nil, timeoutProgram, "--signal=KILL", "20", rolls.QueueProgram)
	a.mu.Lock()
	defer a.mu.Unlock()
	was := a.queues[leasedNode(n)]
	now := was
	if err == nil {
		now = was.with(jobqueue.Parse(out), c, began)
	} else if began.Sub(was.answered) > queueLife {
		now = queueState{}
		a.log.Debug("ask for the queue", "reservation", n.Reservation, "err", err)
	}
	now.ready, now.asking, now.next = was.ready, false, began.Add(max(queueEvery, queueRest*time.Since(began)))
	if a.queues[leasedNode(n)] = now; now.text != was.text {
		a.poke()
	}
}

// with returns what is known after an answer. Its text has only what can change the leader's plan, because each other
// text is a log entry: workers of this cluster, and no more jobs than all of them could run.
func (s queueState) with(said jobqueue.Queue, c model.ClusterWork, at time.Time) queueState {
	now, q := queueState{answered: at, free: map[string]time.Time{}}, jobqueue.Queue{Jobs: said.Jobs}
	cores := 0
	for _, g := range c.Elastic {
		cores += g.UpTo * g.CPUs
	}
	slices.Sort(said.Busy)
	for _, n := range c.Nodes {
		cores += n.CPUs
		switch _, busy := slices.BinarySearch(said.Busy, n.Name); {
		case busy && (len(q.Jobs) > 0 || n.Extra()):
			q.Busy = append(q.Busy, n.Name)
		case !busy && n.Extra():
			since, was := s.free[n.Name]
			if !was {
				since = at
			}
			if now.free[n.Name] = since; at.Sub(since) >= jobqueue.IdleAfter {
				q.Idle = append(q.Idle, n.Name)
			}
		}
	}
	for i := range q.Jobs {
		q.Jobs[i].Count = min(q.Jobs[i].Count, cores)
	}
	now.text = q.String()
	return now
}
