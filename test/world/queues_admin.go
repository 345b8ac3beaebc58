package world

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
	"vcn/internal/jobqueue"
)

// queueAdmin adds what a real scheduler and its admin do to a queue: jobs that exclude workers or have two components,
// running jobs that get more time, and workers that are drained. It draws from a source of its own.
type queueAdmin struct {
	q   *queues
	rng *rand.Rand      // nil in worlds without an admin
	out map[string]bool // the drained workers, by their disks: a successor of the same name is healthy
}

// begin gives an admin to every other world with queues.
func (a *queueAdmin) begin(q *queues) {
	if a.q = q; q.w.seed%28 == 17 {
		a.rng, a.out = rand.New(rand.NewPCG(q.w.seed, 2)), map[string]bool{}
	}
}

func (a *queueAdmin) oneIn(n int) bool { return a.rng != nil && a.rng.IntN(n) == 0 }

// restrict may make a new job harder to place.
func (a *queueAdmin) restrict(j *job) {
	if a.oneIn(3) {
		j.excludes = fmt.Sprint("compute-", a.rng.IntN(3))
	}
	j.heterogeneous = j.workers > 1 && a.oneIn(3)
}

// need returns what a job needs, as a scheduler says it.
func (j *job) need(r *model.Reservation) jobqueue.Need {
	need := jobqueue.Need{Workers: j.workers, Seconds: int(j.limit / time.Second)}
	if j.excludes != "" {
		g, _ := r.Group("compute")
		known := model.FreeNames(g.Name, nil, g.UpTo+len(r.Nodes)+1)
		need.On = hostlist.Fold(slices.DeleteFunc(known, func(name string) bool { return name == j.excludes }))
	}
	if !j.heterogeneous {
		return need
	}
	first, rest := need, need
	first.Workers, rest.Workers = 1, j.workers-1
	return jobqueue.Heterogeneous([]jobqueue.Need{first, rest})
}

// prolongs reports whether a job that has just started will get more time. It then runs until its new limit.
func (a *queueAdmin) prolongs(j *job) bool {
	if !a.oneIn(2) {
		return false
	}
	w, more := a.q.w, time.Duration(1+a.rng.IntN(12))*15*time.Minute
	w.sched.after(time.Until(j.end)/2, "a job gets more time", func() {
		j.end, j.prolonged = j.end.Add(more), true
		w.note(fmt.Sprint("a job on ", j.on, " may run until ", j.end))
		a.q.stirred(j.cluster)
		w.sched.after(time.Until(j.end), "a job ends", func() { a.q.end(j) })
	})
	return true
}

// drainAfter may drain a worker of a job that has ended. The admin resumes it after an hour.
func (a *queueAdmin) drainAfter(j *job) {
	if len(j.on) == 0 || !a.oneIn(3) {
		return
	}
	r, _ := a.q.w.log.view.Reservation(j.cluster)
	for _, n := range r.Nodes {
		if n.Name == j.on[len(j.on)-1] && n.Volume != "" {
			a.out[n.Volume] = true
			a.q.w.note(fmt.Sprint("the scheduler of ", r.Name, " drains ", n.Name))
			a.q.w.sched.after(time.Hour, "resume a worker", func() { delete(a.out, n.Volume) })
		}
	}
}

// debts lists the drained extra workers that are kept, and the jobs that are about to lose a worker without a warning.
func (a *queueAdmin) debts(v *fsm.View, now time.Time) (out []debt) {
	if a.rng == nil || !v.Uses(fsm.ScalingNotes) {
		return nil
	}
	for r := range v.Elastic() {
		if !r.Running() || !r.End.After(now) || r.Nodes[0].State != model.NodeReady || !a.q.w.host(r.Nodes[0].Host).inOrder() {
			continue
		}
		for _, n := range r.Nodes {
			if !n.Extra() {
				continue
			}
			if kept := n.State == model.NodeReady && !n.Leaving; kept && a.out[n.Volume] {
				out = append(out, debt{fmt.Sprintf("%s of %s is kept, although its scheduler has drained it", n.Name, r.Name), 10 * time.Minute})
			}
			endsSoon := n.Until.After(now) && n.Until.Before(r.End) && n.Until.Sub(now) < 15*time.Minute
			if endsSoon && a.jobOutlasts(r, &n) && !isWarned(v, r, n.Name) {
				out = append(out, debt{fmt.Sprintf("%s of %s ends at %s under a job, and nobody is warned", n.Name, r.Name, n.Until), 5 * time.Minute})
			}
		}
	}
	return out
}

func (a *queueAdmin) jobOutlasts(r *model.Reservation, n *model.Node) bool {
	return slices.ContainsFunc(a.q.jobs, func(j *job) bool {
		return j.prolonged && j.cluster == r.ID && slices.Contains(j.on, n.Name) && j.end.After(n.Until)
	})
}

// isWarned reports whether a cluster shows a warning about a worker, and has had an event of that kind.
func isWarned(v *fsm.View, r *model.Reservation, worker string) bool {
	for _, c := range r.Scaling.Cutoffs {
		if slices.Contains(c.Workers, worker) {
			return slices.ContainsFunc(v.Events(0, 10000, r.ID), func(e model.Event) bool { return e.Kind == "reservation.jobs_cut_off" })
		}
	}
	return false
}
