package slurmqueue

import (
	"slices"
	"strings"
	"time"

	"vcn/internal/jobqueue"
	"vcn/rolls/guest/slurm"
)

// soonWithin is longer than the pause between two questions to a frontend whose queue is calm.
const soonWithin = 10 * time.Minute

// Queue returns what autoscaling needs to know. A snapshot serves for one call of Queue or Explain.
func (s *Snapshot) Queue() jobqueue.Queue {
	var q jobqueue.Queue
	var hopeless []jobqueue.Jobs
	s.admit(func(job) bool { return len(q.Jobs) < jobqueue.KindsMax }, func(v verdict) {
		q.Scheduled = q.Scheduled || v.scheduled
		switch {
		case len(v.admitted) == 0:
			q.Soon = q.Soon || v.begin.Before(s.now.Add(soonWithin))
		case v.hopeless:
			hopeless = append(hopeless, v.admitted...)
		default:
			for _, jobs := range v.admitted {
				q.Add(jobs)
			}
		}
	})
	for _, jobs := range hopeless { // last, because a queue has room for only a few kinds
		q.Add(jobs)
	}
	s.addWorkers(&q)
	return q
}

// addWorkers takes the workers that have a job from the list of jobs, and not from the workers' states, which are read
// later. A job that starts in between would otherwise count as waiting beside a busy worker, and get a second one.
func (s *Snapshot) addWorkers(q *jobqueue.Queue) {
	hasJob, hasOpenJob := map[string]bool{}, map[string]bool{}
	for _, j := range s.running {
		c := requestColumns(j.request)
		isOpen := followsWorkers(&c)
		for _, name := range names(j.nodes) {
			if hasJob[name] = true; isOpen {
				hasOpenJob[name] = true
			} else if end := s.endOf(j); !end.IsZero() && !strings.HasPrefix(c[colAdminComment], slurm.SlotMark) {
				q.RunsUntil(name, end)
			}
		}
	}
	for _, w := range s.workers {
		if hasOpenJob[w.name] {
			q.Open = append(q.Open, w.name)
		}
		switch {
		case w.is("FUTURE"):
		case hasJob[w.name] || w.is("COMPLETING") && !w.is("DOWN"):
			q.Busy = append(q.Busy, w.name)
		case w.isOut() && !w.hasJob():
			q.Out = append(q.Out, w.name)
		case w.isClosed():
			q.Busy = append(q.Busy, w.name)
		}
	}
}

// endOf returns until when a job that has started may run.
func (s *Snapshot) endOf(j job) time.Time {
	switch {
	case j.end.IsZero():
		return s.slotEnd
	case j.suspended: // its end moves as long as it is suspended
		return s.now.Add(time.Duration(j.minutesLeft+1) * time.Minute).Truncate(jobqueue.UntilStep).Add(jobqueue.UntilStep)
	}
	return j.end
}

// isOut reports whether Slurm or an admin has given a worker up. A worker that boots, that vcn has drained or that an
// admin wants to keep is not out.
func (w *worker) isOut() bool {
	if !w.isClosed() || w.is("UNKNOWN", "REBOOT_REQUESTED", "REBOOT_ISSUED") {
		return false
	}
	return !strings.HasPrefix(w.reason, "vcn: ") && !strings.HasPrefix(strings.ToLower(w.reason), "keep")
}

// Explanation says why a job waits.
type Explanation struct {
	Reason       string // for people
	LacksWorkers bool
	Need         string // if it lacks workers: as in the lines of Queue
}

// Explain returns why some jobs wait, by their ids. It leaves out those that do not wait.
func (s *Snapshot) Explain(ids []string) map[string]Explanation {
	wanted, all := map[string]bool{}, map[string]Explanation{}
	for _, id := range ids {
		wanted[id] = true
	}
	s.admit(func(j job) bool { return wanted[PlainID(j.id)] }, func(v verdict) {
		for _, id := range v.ids {
			if wanted[PlainID(id)] {
				all[PlainID(id)] = s.explain(v)
			}
		}
	})
	return all
}

// PlainID returns the id of a job without the throttle of its array. scancel does not take 7_[1-9%2].
func PlainID(id string) string {
	if tasks, _, throttled := strings.Cut(id, "%"); throttled {
		return tasks + "]"
	}
	return id
}

func (s *Snapshot) explain(v verdict) Explanation {
	if len(v.admitted) == 0 {
		return Explanation{Reason: v.obstacle}
	}
	e := Explanation{Reason: waitsForWorker, LacksWorkers: true, Need: v.admitted[0].Need.Line()}
	switch meaning := meaningOf(v.reason); {
	case v.remark != "":
		e.Reason = v.remark
	case s.runsIntoDowntime(v.minutes) && strings.HasPrefix(v.reason, "ReqNodeNotAvail"):
		e.Reason = "it would not end before its workers are switched off"
	case len(v.ids) > 1:
		e.Reason = "it waits until all its components can start, each on workers of its own"
	case meaning.trust == lacksWorkers, meaning.trust == undecided && slices.ContainsFunc(s.workers, (*worker).isIdle):
		e.Reason = meaning.text
	}
	return e
}
