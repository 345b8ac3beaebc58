package world

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/autoscale"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/jobqueue"
)

// queues are the schedulers of clusters whose workers follow the queue. Each job takes whole workers.
type queues struct {
	w     *World
	used  bool
	jobs  []*job // that wait or run, in the order of their coming
	admin queueAdmin
}

type job struct {
	cluster string
	workers int
	limit   time.Duration // 0: until the slot ends
	on      []string
	open    bool // it runs, and its limit follows its workers

	end           time.Time // of its limit, while it runs
	prolonged     bool      // the admin has given it more time
	excludes      string    // a worker
	heterogeneous bool
}

// begin has people submit jobs, in one world of 14.
func (q *queues) begin() {
	w := q.w
	if q.used = w.seed%14 == 3; !q.used {
		return
	}
	q.admin.begin(q)
	for _, h := range w.hosts {
		h.machine.Handle("/usr/bin/timeout", q.answer)
	}
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(40 * time.Minute))) {
		w.sched.after(at, "jobs", q.submit)
	}
	w.beginJobUse()
}

// wantExtras lets most clusters follow their queues. Some have no worker of their own.
func (q *queues) wantExtras(spec *api.Spec) {
	if g := &spec.Workers[0]; q.used && spec.Image == "" && q.w.rng.IntN(4) > 0 {
		if g.UpTo = g.Count + 1 + q.w.rng.IntN(5); spec.MinWorkers == 0 && !q.w.crowded {
			g.Count, g.CPUs = g.Count-q.w.rng.IntN(2), 1+q.w.rng.IntN(4)
		}
		q.w.bounds.addRoll(spec)
	}
}

func (q *queues) submit() {
	w := q.w
	for r := range w.log.view.Elastic() {
		if w.shares.submitsItself(r) {
			continue
		}
		if r.State != api.StateActive || w.rng.IntN(3) == 0 {
			continue
		}
		for range 1 + w.rng.IntN(3) {
			j := &job{cluster: r.ID, workers: 1 + w.rng.IntN(4), limit: time.Duration(w.rng.IntN(8)) * 5 * time.Minute}
			q.admin.restrict(j)
			q.jobs = append(q.jobs, j)
			patience := time.Duration(w.rng.Int64N(int64(time.Hour)))
			if w.bounds.used && w.rng.IntN(3) == 0 { // long enough for its workers to be prolonged
				j.limit, patience = 0, 3*patience
			}
			w.sched.after(patience, "cancel a job", func() { q.end(j) })
		}
		q.stirred(r.ID)
	}
}

// stirred has a cluster's queue looked at soon.
func (q *queues) stirred(cluster string) {
	if r, ok := q.w.log.view.Reservation(cluster); ok && r.Running() {
		if h := q.w.host(r.Nodes[0].Host); h.proc != nil {
			h.proc.queues.soon(q.w.some(5 * time.Second))
		}
	}
}

func (q *queues) end(j *job) {
	if slices.Contains(q.jobs, j) {
		q.jobs = slices.DeleteFunc(q.jobs, func(o *job) bool { return o == j })
		q.mark(j, "")
		q.admin.drainAfter(j)
		q.stirred(j.cluster)
	}
}

// mark tells the program that drains workers of a job, on whichever host the frontend is.
func (q *queues) mark(j *job, text string) {
	for _, h := range q.w.hosts {
		for _, worker := range j.on {
			h.machine.SetJobs(j.cluster, api.FrontendName, worker, text)
		}
	}
}

// answer is the program in a frontend that prints the queue. It first starts the jobs that can start.
func (q *queues) answer(_ context.Context, cluster, _ string, _ hostops.GuestCommand) hostops.GuestResult {
	r, _ := q.w.log.view.Reservation(cluster)
	var said jobqueue.Queue
	for _, j := range q.jobs {
		if j.cluster == cluster {
			q.requeue(j, &r)
			said.Busy = append(said.Busy, j.on...)
		}
	}
	for _, j := range q.jobs {
		if j.cluster != cluster || j.on != nil {
			continue
		}
		if q.start(j, &r, said.Busy); j.on == nil {
			said.Add(jobqueue.Jobs{Count: 1, Need: j.need(&r)})
		}
		said.Busy = append(said.Busy, j.on...)
	}
	for _, j := range q.jobs {
		if j.cluster == cluster && j.open {
			said.Open = append(said.Open, j.on...)
		} else if j.cluster == cluster {
			for _, worker := range j.on {
				said.RunsUntil(worker, j.end)
			}
		}
	}
	for _, n := range r.Nodes {
		if q.admin.out[n.Volume] {
			said.Out = append(said.Out, n.Name)
		}
	}
	return hostops.GuestResult{Stdout: []byte(said.String())}
}

// start starts a job if enough workers are free until its limit.
func (q *queues) start(j *job, r *model.Reservation, busy []string) {
	end, limit := r.End, j.limit
	if limit == 0 {
		limit = min(65*time.Minute, extraFor(q.w.log.view, r))
	}
	if limit > 0 && time.Now().Add(limit).Before(end) {
		end = time.Now().Add(limit)
	}
	if len(r.Nodes) == 0 || r.Nodes[0].Host == "" { // a frontend may outlive its cluster on a host that is cut off
		return
	}
	var free []string
	drained := q.w.host(r.Nodes[0].Host).machine.Drained(r.ID, api.FrontendName)
	for _, n := range r.Nodes {
		if drained[n.Name] != "" || q.admin.out[n.Volume] || n.Name == j.excludes {
			continue
		}
		if n.Group == "compute" && n.State == model.NodeReady && !n.Leaving && !slices.Contains(busy, n.Name) && (!n.Extra() || !n.Until.Before(end)) {
			free = append(free, n.Name)
		}
	}
	if len(free) >= j.workers && end.After(time.Now()) {
		j.on, j.end = free[:j.workers], end
		q.mark(j, "job")
		q.w.note(fmt.Sprint("a job of ", r.Name, " starts on ", j.on))
		if j.open = limit != j.limit; j.open {
			return // it runs until it is cancelled
		}
		if q.admin.prolongs(j) {
			return
		}
		q.w.sched.after(time.Until(end)/time.Duration(1+q.w.rng.IntN(2)), "a job ends", func() { q.end(j) })
	}
}

// lookAtQueues asks the frontends of the host, as the agent's loop does.
func (p *process) lookAtQueues(ctx context.Context) (next time.Duration) {
	w := p.h.w
	p.agent.LookAtQueues(ctx)
	for r := range w.log.view.Elastic() {
		if !r.Running() || r.Nodes[0].Host != p.h.id {
			continue
		}
		p.h.poke(0)
		if r.HasExtras() || r.Waiting != (api.Waiting{}) || slices.ContainsFunc(w.queues.jobs, func(j *job) bool { return j.cluster == r.ID }) {
			next = time.Minute
		}
	}
	return next
}

// check returns an error if the entry e has broken what holds of extra workers.
func (q *queues) check(before, v *fsm.View, e *entry) error {
	if !q.used {
		return nil
	}
	for old := range before.EachReservation() {
		r, _ := v.Reservation(old.ID)
		if e.by == "autoscale" && old.State == api.StateBooked && (!r.Provision.Equal(old.Provision) || !slices.EqualFunc(r.Nodes, old.Nodes, sameHost)) {
			return fmt.Errorf("the promise %s has moved for an extra worker", r.Name)
		}
		for _, was := range old.Nodes {
			if err := q.checkWorker(&r, was, v.Clock()); err != nil {
				return fmt.Errorf("the extra worker %s of %s %w", was.Name, r.Name, err)
			}
		}
	}
	if e.by != "autoscale" {
		return nil
	}
	for _, h := range v.Hosts() {
		for r := range v.EachReservation() { // what is booked is at its largest when something begins
			at := slices.MaxFunc([]time.Time{r.Provision, v.Clock()}, time.Time.Compare)
			if cores := coresAt(v, h.ID, at); cores > h.CPUs && cores > coresAt(before, h.ID, at) {
				return fmt.Errorf("with extra workers, %s has %d cores booked when %s begins", h.ID, cores, r.Name)
			}
		}
	}
	return nil
}

func sameHost(a, b model.Node) bool { return a.Host == b.Host }

// checkWorker compares a node with what it was. An extra worker goes before its end only without a job.
func (q *queues) checkWorker(r *model.Reservation, was model.Node, now time.Time) error {
	i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == was.Name })
	if !was.Extra() || was.LeftIndex != 0 || !r.Running() || !was.Until.After(now) {
		return nil
	} else if i < 0 {
		return errors.New("is gone at once")
	}
	n := r.Nodes[i]
	offWithTheSite := was.State == model.NodeStopping && q.w.log.view.Shutdown() != nil
	lostItsJob := was.State == model.NodeStopped || was.Power.OffCause() == model.OffByOwner || offWithTheSite
	switch {
	case n.Until.Before(was.Until):
		return fmt.Errorf("was promised until %s, and now until %s", was.Until, n.Until)
	case n.LeftIndex != 0 && q.runsOn(r.ID, n.Name) && !lostItsJob:
		return fmt.Errorf("leaves %s before its end, and has a job", was.Until.Sub(now))
	}
	return nil
}

func (q *queues) runsOn(cluster, worker string) bool {
	return slices.ContainsFunc(q.jobs, func(j *job) bool { return j.cluster == cluster && slices.Contains(j.on, worker) })
}

// endOf returns the end of a node in a cluster whose own nodes last until a time.
func endOf(n model.Node, others time.Time) time.Time {
	if n.Extra() && n.Until.Before(others) {
		return n.Until
	}
	return others
}

// coresAt counts the cores of the nodes that a host has to run at an instant, or to clean up after.
func coresAt(v *fsm.View, host string, at time.Time) (cores int) {
	for r := range v.EachReservation() {
		for _, n := range r.Nodes {
			if n.Host == host && (r.State == api.StateBooked || r.Running()) && !at.Before(r.Provision) && at.Before(endOf(n, r.End.Add(r.Grace)).Add(model.Turnaround)) {
				cores += n.CPUs
			}
		}
	}
	return cores
}

// debts lists the workers that queues could get or give back, and those that are there after their ends.
func (q *queues) debts(v *fsm.View, now time.Time) (out []debt) {
	for r := range v.Elastic() {
		planner := q.w.planner()
		if p, err := planner.Preview(context.Background(), autoscale.New(q.w.log.state, planner).Ask(r.ID, false), now); err == nil {
			if cmd, follows := p.Steps[len(p.Steps)-1].Command.(fsm.WorkersFollow); !follows || len(cmd.Join)+len(cmd.Leave) > 0 {
				out = append(out, debt{fmt.Sprintf("the workers of %s do not follow its queue since entry %d", r.Name, r.Modified), 3 * examineEvery})
			}
		}
		for _, n := range r.Nodes {
			h := q.w.host(n.Host)
			over := n.Extra() && n.Until.Before(now)
			outlasts := over && h.inOrder() && h.runs(r.ID, n.Name)
			if outlasts {
				out = append(out, debt{fmt.Sprintf("%s of %s runs after its end at %s", n.Name, r.Name, n.Until), model.Turnaround})
			}
		}
	}
	return append(out, q.admin.debts(v, now)...)
}

func (h *host) runs(cluster, node string) bool {
	for d := range h.machine.Active {
		if d.Reservation == cluster && d.Node == node {
			return true
		}
	}
	return false
}

// inOrder reports whether a host can do in time what it is told.
func (h *host) inOrder() bool {
	if h.proc == nil || h.proc.shutsDown {
		return false
	}
	failing := h.troubled || h.full || h.brittle
	return h.reaches() && !failing && h.slow <= 1
}
