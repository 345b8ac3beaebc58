package agent

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/jobqueue"
	"vcn/internal/pause"
	"vcn/rolls/guestapi"
)

// The agent asks the frontends of clusters with upTo for their queues. Like the question for free space, this runs
// beside the loop, which hears only of answers that differ. Before each question it waits in the frontend for a change.

const (
	// queueEvery is the shortest time between two questions to a frontend. One that takes long to answer is left alone
	// queueRest times as long, and at most queueRestMax.
	queueEvery   = 3 * time.Second
	queueRest    = 2
	queueRestMax = 10 * time.Second
	// queueCredit is how far the questions to a calm frontend may run ahead of that pace. So the first job that has to
	// wait is seen at once, even if another one has just been submitted.
	queueCredit = 3 * queueEvery
	// queueHooksMax is generous, because on a slow frontend a question that is cut off has only taken the processor.
	queueHooksMax = time.Minute
	queueGrace    = 30 * time.Second // beyond the time that a program in the frontend is given
	// A frontend that shows no change is asked after queueCalm. While time alone can change its answer, it is asked after queueSoon.
	queueCalm = 5 * time.Minute
	queueSoon = 10 * time.Second
	// queueLife is how long questions may fail before the queue is reported as unreadable. Until then the last answer
	// counts, because a scheduler restarts when workers join.
	queueLife = 2 * time.Minute
	// outAfter is how long a worker must be out of service to be reported so. Each restart of a scheduler looks the same.
	outAfter = time.Minute
	// jobsBytesMax bounds the lines about waiting jobs, so that the state takes the whole text.
	jobsBytesMax = 16 << 10
)

// queueState is what is known of one frontend's queue.
type queueState struct {
	ready   bool // the frontend has booted
	asking  bool
	polled  bool                 // it cannot wait for a change
	mark    string               // what guestapi.QueueWait printed before the last answer
	calm    bool                 // it has neither waiting jobs nor extra workers
	next    time.Time            // when to ask again
	paced   time.Time            // when to ask again without queueCredit
	failing time.Time            // since when questions fail
	text    string               // for the report
	free    map[string]time.Time // since when each extra worker has had no job
	out     map[string]time.Time // since when each worker has been out of service
}

// followQueues asks each frontend as soon as it is due, until ctx ends. Each answer and each look of the loop wakes it.
func (a *Agent) followQueues(ctx context.Context, start func(ask func())) {
	for ctx.Err() == nil {
		select {
		case <-time.After(a.probeQueues(ctx, start)):
		case <-a.queuesWake:
		case <-ctx.Done():
		}
	}
}

// probeQueues hands start a question for each frontend that is due. It returns the pause before the next round.
func (a *Agent) probeQueues(ctx context.Context, start func(ask func())) time.Duration {
	due, wait := a.queuesDue()
	for _, n := range due {
		start(func() { a.askQueue(ctx, n) })
	}
	return wait
}

// LookAtQueues asks the frontends that are due, one after the other. Whoever calls it instead of Run drives time, as with Look.
func (a *Agent) LookAtQueues(ctx context.Context) {
	a.probeQueues(ctx, func(ask func()) { ask() })
}

// queuesDue returns the frontends to ask now, and the time until the next of the others is due.
func (a *Agent) queuesDue() (due []model.NodeWork, wait time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	wait = resyncIdle
	here := map[hostops.LeasedNode]bool{}
	for _, n := range a.assign.Nodes {
		if c := a.assign.Clusters[n.Reservation]; !n.Frontend || !hasQueueToFollow(c) || c.Opening {
			continue
		}
		here[leasedNode(n)] = true
		q := a.queues[leasedNode(n)]
		if !q.ready || !askable(n) || q.asking {
			continue
		}
		if left := time.Until(q.next); left > 0 {
			wait = min(wait, left)
			continue
		}
		q.asking, due = true, append(due, n)
		a.queues[leasedNode(n)] = q
	}
	maps.DeleteFunc(a.queues, func(n hostops.LeasedNode, q queueState) bool { return !here[n] && !q.asking })
	return due, wait
}

// hasQueueToFollow is also true of a cluster that has lost its upTo, while the workers of open-ended jobs need prolonging.
func hasQueueToFollow(c model.ClusterWork) bool { return len(c.Elastic) > 0 || c.ExtraFor > 0 }

// queueOf returns what a node that is ready reports of its queue. From then on it is asked.
func (in diffInput) queueOf(n model.NodeWork) string {
	q := in.queues[leasedNode(n)]
	if n.Frontend && hasQueueToFollow(in.assign.Clusters[n.Reservation]) {
		q.ready = true
		in.queues[leasedNode(n)] = q
	}
	return q.text
}

// askable reports whether programs may be run in a node, by its assignment.
func askable(n model.NodeWork) bool {
	return n.Run && !n.Imported && !n.Off && !n.Stop && n.Migration == nil
}

// awaitQueue returns when a frontend's queue may have changed. It returns the next mark, and whether the frontend cannot wait.
func (a *Agent) awaitQueue(ctx context.Context, n model.NodeWork) (mark string, polled bool) {
	a.mu.Lock()
	q, wait := a.queues[leasedNode(n)], queueSoon
	a.mu.Unlock()
	if q.polled {
		return "", true
	}
	if q.calm {
		wait = queueCalm
	}
	ctx, cancel := context.WithTimeout(ctx, wait+queueGrace)
	defer cancel()
	args := []string{guestapi.QueueWait.Path(), fmt.Sprint(wait.Seconds()), cmp.Or(q.mark, "none")}
	out, err := a.runInGuest(ctx, n, hostops.GuestCommand{Args: args, Prompt: true})
	return words(out), absent(err) || err == nil && out == ""
}

func (a *Agent) askQueue(ctx context.Context, n model.NodeWork) {
	mark, polled := a.awaitQueue(ctx, n)
	ctx, cancel := context.WithTimeout(ctx, queueHooksMax+queueGrace)
	defer cancel()
	began := time.Now()
	out, err := a.inGuest(ctx, n, nil, timeoutProgram, "--signal=KILL", fmt.Sprint(queueHooksMax.Seconds()), guestapi.QueueProgram)
	a.mu.Lock()
	defer a.mu.Unlock()
	was, c := a.queues[leasedNode(n)], a.assign.Clusters[n.Reservation]
	now := was
	now.mark = "" // after a failure the next question does not wait
	if err == nil {
		said := jobqueue.Parse(out)
		now = was.with(said, c, began)
		now.mark = mark
		now.calm = now.text == "" && len(now.free) == 0 && !said.Soon
	} else {
		now = now.withoutAnswer(began, time.Now())
		a.log.Debug("cannot ask for the queue", "reservation", n.Reservation, "err", err)
	}
	now.ready, now.asking, now.polled = was.ready, false, polled
	now.pace(was.paced, began, time.Since(began))
	if a.queues[leasedNode(n)] = now; now.text != was.text {
		a.poke()
	}
	pause.Wake(a.queuesWake)
}

// pace sets when to ask again after a question. before is the value of paced from the previous one.
func (s *queueState) pace(before, began time.Time, took time.Duration) {
	gap := max(queueEvery, took+min(queueRest*took, queueRestMax))
	if s.calm && !s.polled {
		s.paced = model.Latest(before, began).Add(gap)
		s.next = s.paced.Add(-queueCredit)
		return
	}
	s.next = began.Add(gap)
	s.paced = model.Latest(before, s.next)
}

// withoutAnswer returns what is known after a question has failed.
func (s queueState) withoutAnswer(asked, failed time.Time) queueState {
	if s.failing.IsZero() {
		s.failing = asked
	}
	if s.calm = false; failed.Sub(s.failing) < queueLife {
		return s
	}
	return queueState{failing: s.failing, text: jobqueue.Queue{Unreadable: true}.String()}
}

// with returns what is known after an answer. Its text has only what can change the leader's plan, because each other
// text is a log entry: workers of this cluster, no more jobs than all of them could run, and the ends of only those
// jobs that outlast their workers.
func (s queueState) with(said jobqueue.Queue, c model.ClusterWork, at time.Time) queueState {
	now := queueState{free: map[string]time.Time{}, out: map[string]time.Time{}}
	q := jobqueue.Queue{Jobs: jobsToReport(said.Jobs, c, at)}
	for _, names := range [][]string{said.Busy, said.Out, said.Open} {
		slices.Sort(names)
	}
	// lasted notes a state of a worker, and returns for how long the worker has had it.
	lasted := func(was, is map[string]time.Time, name string) time.Duration {
		is[name] = cmp.Or(was[name], at)
		return at.Sub(is[name])
	}
	for _, n := range c.Nodes {
		_, busy := slices.BinarySearch(said.Busy, n.Name)
		_, out := slices.BinarySearch(said.Out, n.Name)
		_, open := slices.BinarySearch(said.Open, n.Name)
		matters := len(q.Jobs) > 0 || n.Extra()
		if (busy || out) && matters { // a leader that does not know "out" must not count on the worker either
			q.Busy = append(q.Busy, n.Name)
		}
		if failed := out && !busy && !wantsDrained(c, n.Name); failed && lasted(s.out, now.out, n.Name) >= outAfter && matters {
			q.Out = append(q.Out, n.Name)
		}
		if !n.Extra() {
			continue
		}
		if open {
			q.Open = append(q.Open, n.Name)
		}
		if end, promised := c.Ends[n.Name]; promised && said.Until[n.Name].After(end) {
			q.RunsUntil(n.Name, said.Until[n.Name].Add(time.Minute-1).Truncate(time.Minute))
		}
		if !busy && !out && lasted(s.free, now.free, n.Name) >= jobqueue.IdleAfter {
			q.Idle = append(q.Idle, n.Name)
		}
	}
	now.text = q.String()
	return now
}

// jobsToReport returns the waiting jobs that extra workers could help, and counts no more of a kind than could run.
func jobsToReport(waiting []jobqueue.Jobs, c model.ClusterWork, at time.Time) (jobs []jobqueue.Jobs) {
	if len(c.Elastic) == 0 {
		return nil
	}
	most, bytes := model.JobsCountedMax(c.Elastic, c.Nodes), 0
	for _, j := range waiting {
		if slices.ContainsFunc(j.Components(), func(part jobqueue.Need) bool { return awaitsDowntime(part, c, at) }) {
			continue
		}
		if bytes += len(j.Line()); bytes > jobsBytesMax {
			break
		}
		jobs = append(jobs, jobqueue.Jobs{Count: min(j.Count, most), Need: j.Need})
	}
	return jobs
}
