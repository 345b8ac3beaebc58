package agent

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/jobqueue"
	"vcn/rolls/compare"
)

// The agent compares the scheduler of each frontend here with the assignment. It has drains lifted that vcn has left
// behind, reports the workers that take no jobs and how long jobs may run, and tells the scheduler of downtimes. This
// runs beside the loop, which hears only of answers that differ.

const (
	// CompareEvery is the usual Config.CompareEvery.
	CompareEvery = time.Minute
	// compareSoon is the pause while a leftover drain awaits its second look, or jobs need limits that fit a downtime.
	compareSoon = 15 * time.Second
	// A frontend that is slow to answer is left alone compareRest times as long, and at most compareRestMax.
	compareRest    = 10
	compareRestMax = 5 * time.Minute
	compareTimeMax = 2 * time.Minute
	// compareLife is how long an answer counts while the frontend gives no other.
	compareLife = 10 * time.Minute
	// troubleLasts is how long a worker must be down, or a scheduler silent, to be reported. Each restart looks the same.
	troubleLasts = 90 * time.Second
	// liftEvery is how often a scheduler that cannot be asked is told to lift all drains that vcn does not want.
	liftEvery = 10 * time.Minute
)

// comparison is what is known of one frontend's scheduler, since the frontend has become ready.
type comparison struct {
	asking   bool
	failing  bool
	next     time.Time
	told     []compare.Downtime
	answered time.Time
	text     string                // for the report
	since    map[trouble]time.Time // when each was first seen, of those in the last answer
	lifted   time.Time
}

// trouble is a worker that takes no jobs. The zero value is a scheduler that does not answer.
type trouble struct {
	worker string
	cause  jobqueue.Cause
}

// trackSchedulers keeps a comparison for each frontend that answers.
func (in diffInput) trackSchedulers() {
	here := map[hostops.LeasedNode]bool{}
	for _, n := range in.assign.Nodes {
		if !n.Frontend || !in.answers(n) || in.assign.Clusters[n.Reservation].Opening {
			continue
		}
		here[leasedNode(n)] = true
		if in.comparisons[leasedNode(n)] == nil {
			in.comparisons[leasedNode(n)] = &comparison{next: in.now.Add(quietAfterReady), lifted: in.now}
		}
	}
	maps.DeleteFunc(in.comparisons, func(n hostops.LeasedNode, _ *comparison) bool { return !here[n] })
}

// workersOf returns what a node reports of its scheduler.
func (in diffInput) workersOf(n model.NodeWork) string {
	if s := in.comparisons[leasedNode(n)]; s != nil {
		return s.text
	}
	return ""
}

// probeSchedulers hands start a comparison for each frontend that is due. It returns the pause before the next round.
func (a *Agent) probeSchedulers(ctx context.Context, start func(ask func())) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.assign.Nodes {
		s, c := a.comparisons[leasedNode(n)], a.assign.Clusters[n.Reservation]
		if s == nil || s.asking || !inService(n, c) {
			continue
		}
		downtimes := workerDowntimes(c, time.Now())
		if s.next.After(time.Now()) && slices.EqualFunc(downtimes, s.told, compare.Downtime.Equal) {
			continue
		}
		s.asking, s.told = true, downtimes
		start(func() { a.compareScheduler(ctx, n, s, downtimes) })
	}
	if len(a.comparisons) == 0 {
		return resyncEvery
	}
	return compareSoon / 3
}

// inService reports whether a frontend's scheduler is in its usual service. Otherwise it is about to be stopped, and
// must keep its reservations.
func inService(n model.NodeWork, c model.ClusterWork) bool {
	return askable(n) && !n.StopsNext && !wantsDrained(c, n.Node)
}

func wantsDrained(c model.ClusterWork, node string) bool {
	return slices.ContainsFunc(c.Drain, func(d model.DrainWork) bool { return d.Node == node })
}

// workerDowntimes returns the downtimes that concern workers, and are not over.
func workerDowntimes(c model.ClusterWork, now time.Time) (out []compare.Downtime) {
	for _, d := range c.Downtimes {
		var covered []string
		spared := false
		for _, n := range c.Nodes {
			switch {
			case n.Role != api.RoleWorker:
			case d.Covers(n.Name):
				covered = append(covered, n.Name)
			default:
				spared = true
			}
		}
		if !d.End.After(now) || len(d.Nodes) > 0 && len(covered) == 0 {
			continue
		}
		if !spared && (len(d.Nodes) == 0 || len(c.Elastic) == 0) {
			covered = nil
		}
		out = append(out, compare.Downtime{Start: d.Start, End: d.End, Workers: covered})
	}
	slices.SortStableFunc(out, func(a, b compare.Downtime) int { return a.Start.Compare(b.Start) })
	return out
}

func (a *Agent) compareScheduler(ctx context.Context, n model.NodeWork, s *comparison, downtimes []compare.Downtime) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeMax+queueGrace)
	defer cancel()
	began := time.Now()
	limited := []string{timeoutProgram, "--signal=KILL", fmt.Sprint(compareTimeMax.Seconds())}
	out, err := a.inGuest(ctx, n, []byte(compare.Script), append(limited, compare.Args(downtimes)...)...)
	answer, complete := compare.Parse(out)

	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil && !s.failing && ctx.Err() == nil {
		a.log.Warn("cannot compare the scheduler", "reservation", n.Reservation, "err", err)
	}
	s.failing = err != nil
	was, lifts := s.text, false
	if complete {
		lifts = s.take(answer, a.assign.Clusters[n.Reservation], began)
	} else if began.Sub(s.answered) > compareLife {
		s.text, s.since = "", nil
	}
	pause := a.cfg.CompareEvery
	if len(downtimes) > 0 || s.hasNewLeftover(began) {
		pause = min(pause, compareSoon)
	}
	s.asking, s.next = false, time.Now().Add(max(pause, min(compareRest*time.Since(began), compareRestMax)))
	if lifts && a.comparisons[leasedNode(n)] == s {
		s.lifted = began
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		if err := writeWord(a.cfg.Files, dir, drainFile, drainListed); err != nil { // diffDrains does the rest
			a.log.Warn("cannot have leftover drains lifted", "reservation", n.Reservation, "err", err)
		}
	}
	if lifts || s.text != was {
		a.poke()
	}
}

// take notes an answer, and reports whether drains are to be lifted. A leftover must have been seen twice, because its
// give-back may be under way.
func (s *comparison) take(said compare.Answer, c model.ClusterWork, at time.Time) (lifts bool) {
	before := s.since
	s.answered, s.since = at, map[trouble]time.Time{}
	age := func(t trouble) time.Duration {
		first, seen := before[t]
		if !seen {
			first = at
		}
		s.since[t] = first
		return at.Sub(first)
	}
	if said.Silent {
		if age(trouble{}) >= troubleLasts {
			s.text = jobqueue.Workers{Silent: true, Notice: said.Notice}.String()
		}
		return false
	}
	kept := jobqueue.Workers{Until: map[string]time.Time{}, Closed: map[string]jobqueue.Closure{}, Notice: said.Notice}
	for _, n := range c.Nodes {
		if until, busy := said.Until[n.Name]; busy {
			kept.Until[n.Name] = model.Earliest(until, c.End)
		}
		closure, closed := said.Closed[n.Name]
		if !closed || wantsDrained(c, n.Name) {
			continue
		}
		lasted := age(trouble{n.Name, closure.Cause})
		lifts = lifts || closure.Cause == jobqueue.Leftover && lasted > 0
		if closure.Cause == jobqueue.Drained || lasted >= troubleLasts {
			kept.Closed[n.Name] = closure
		}
	}
	s.text = kept.String()
	return lifts || said.Unchecked && at.Sub(s.lifted) >= liftEvery
}

func (s *comparison) hasNewLeftover(at time.Time) bool {
	for t, first := range s.since {
		if t.cause == jobqueue.Leftover && first.Equal(at) {
			return true
		}
	}
	return false
}

// awaitsDowntime reports whether a waiting job cannot start before a downtime of all workers, however many there are.
func awaitsDowntime(job jobqueue.Need, c model.ClusterWork, now time.Time) bool {
	length := time.Duration(job.Seconds) * time.Second
	if length == 0 {
		length = compare.LastCall
	}
	return slices.ContainsFunc(c.Downtimes, func(d model.Downtime) bool {
		return len(d.Nodes) == 0 && d.End.After(now) && now.Add(length).After(d.Start)
	})
}
