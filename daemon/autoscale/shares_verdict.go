package autoscale

import (
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/jobqueue"
)

// verdict is what a division says of one cluster. A nil verdict restricts nothing.
type verdict struct {
	contest model.Contest
	ready   map[jobKind]int // new workers that it may start now
	seats   []calendar.Booking
	denied  map[jobqueue.Need]string
	// gathers is a wide job for which the cluster's own workers are kept as they become free.
	gathers jobKind
	// yields has the workers that are not prolonged any more. Those with true are drained.
	yields   map[string]bool
	hasShare []string // pools
}

func newVerdict() *verdict {
	return &verdict{ready: map[jobKind]int{}, denied: map[jobqueue.Need]string{}, yields: map[string]bool{}}
}

// note records the outcome of a claim.
func (v *verdict) note(cl *claim) {
	pool := poolOf(cl.like.Devices)
	switch {
	case cl.outcome == granted:
		for _, n := range cl.nodes() {
			v.ready[jobKind{cl.need, n.Group}]++
		}
		return
	case cl.outcome == unfit, cl.outcome == denied && cl.spare:
		return
	case cl.outcome == denied:
		v.denied[cl.need] = pool
	case !v.contest.Holds(cl.need):
		v.contest.Held = append(v.contest.Held, model.HeldJob{Need: cl.need, Group: cl.group, Hosts: cl.hosts, Since: cl.since, Borrows: cl.borrows})
	}
	if at, found := slices.BinarySearch(v.contest.Short, pool); !found {
		v.contest.Short = slices.Insert(v.contest.Short, at, pool)
	}
}

// DueForShares returns the clusters whose plans would now act on what others have done.
func (s *Scaler) DueForShares(now time.Time) (ids []string) {
	var v *fsm.View
	var d *division
	s.planner.Inspect(now, func(c *plan.Capacity) { v, d = c.View, s.newRound(c).divide("") })
	for r := range v.Elastic() {
		own := d.verdicts[r.ID]
		if own == nil {
			own = &verdict{}
		}
		acts := len(own.ready) > 0 || slices.Contains(slices.Collect(maps.Values(own.yields)), true)
		if acts || !r.Contest.Stuck && !own.contest.Equal(r.Contest) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// followShares takes the room that is promised to others out of the plan's inventory, and gives back the workers that
// must go. It returns the roster without them.
func (f *autoscaler) followShares(ro roster, cmd *fsm.WorkersFollow) roster {
	unstuck := ""
	if f.r.Contest.Stuck && !cmd.Contest.Stuck {
		unstuck = f.r.ID
	}
	d := f.divide(unstuck)
	if f.verdict = d.verdicts[f.r.ID]; f.verdict == nil {
		return ro
	}
	if !cmd.Contest.Stuck {
		cmd.Contest = f.verdict.contest
	}
	promised := slices.Clone(d.owed)
	for id, other := range d.verdicts {
		if id != f.r.ID {
			promised = append(promised, other.seats...)
		}
	}
	f.inv, f.withoutExtras = f.inv.Clone(), d.empty
	f.inv.Add(promised...)
	ro = ro.clone()
	ro.workers = slices.DeleteFunc(ro.workers, func(w worker) bool {
		drained := f.verdict.yields[w.node.Name]
		if drained {
			cmd.Leave = append(cmd.Leave, w.node.Name)
		}
		return drained
	})
	return ro
}

// mustYield reports whether a worker's room is meant for another cluster.
func (v *verdict) mustYield(name string) bool {
	if v == nil {
		return false
	}
	_, yields := v.yields[name]
	return yields
}

// allowing returns groups whose upTo leaves room only for the new workers that some jobs may have now.
func (v *verdict) allowing(ro roster, need jobqueue.Need, groups []api.WorkerGroup) (allowed []api.WorkerGroup) {
	if v == nil {
		return groups
	}
	for _, g := range groups {
		allowed = append(allowed, ro.allowing(g, v.ready[jobKind{need, g.Name}]))
	}
	return allowed
}

// gather returns a roster in which a wide job counts on busy workers of the cluster, and on new ones for the rest.
func (f *autoscaler) gather(ro roster, need jobqueue.Need, g api.WorkerGroup) (roster, bool) {
	d := f.demand(need)
	lent, lacks := ro.clone(), d.workers
	for i := range lent.workers {
		if w := &lent.workers[i]; !w.busy && d.fits(w.node.Name, w.free) != 0 {
			lacks--
		}
	}
	var busy []int
	for i := range lent.workers {
		w := &lent.workers[i]
		runs := w.busy && !w.outOfService
		if runs && len(busy) < lacks && d.suits(w) {
			w.busy, busy = false, append(busy, i)
		}
	}
	with, served := f.assign(lent, need, 1, g)
	for _, i := range busy {
		with.workers[i].busy = true
	}
	return with, served == 1 && len(busy) > 0
}

// prepareWideJob keeps the workers for a job that cannot start yet, if the division has given it the rest. They get ends
// that let the scheduler plan the job behind those that run, or it would go on filling them with narrow jobs.
func (f *autoscaler) prepareWideJob(ro roster, need jobqueue.Need, queue []jobqueue.Jobs) roster {
	d := f.demand(need)
	if f.verdict == nil || d.workers == 1 {
		return ro
	}
	gathers := f.verdict.gathers.need == need
	if !gathers && !f.verdict.contest.Holds(need) {
		return ro
	}
	if g, _ := f.r.Group(f.verdict.gathers.group); gathers {
		with, ok := f.gather(ro, need, ro.allowing(g, f.verdict.ready[f.verdict.gathers]))
		if _, err := f.book(with); ok && err == nil {
			ro = with
		}
	}
	ro, kept := ro.clone(), 0
	for i := range ro.workers {
		if w := &ro.workers[i]; kept < d.workers && !w.outOfService && d.suits(w) {
			w.kept, kept = true, kept+1
		}
	}
	var wait time.Duration
	for _, j := range queue {
		wait = max(wait, f.limit(j.Need))
	}
	limit := f.limit(need) + startWithin
	return f.prolong(ro, func(w *worker) bool { return w.kept }, f.end(limit+wait), f.end(limit+wait*3/2))
}

const hasItsShare = "the project has its share of the room for extra workers"

// givesBack reports whether a group is at its upTo only because of workers beyond its project's share.
func (f *autoscaler) givesBack(g api.WorkerGroup) bool {
	if f.verdict == nil || !slices.Contains(f.verdict.hasShare, poolOf(g.Devices)) {
		return false
	}
	return slices.ContainsFunc(f.r.Nodes, func(n model.Node) bool { return n.Group == g.Name && n.Extra() && n.Leaving })
}

// explain returns why a job waits, if other extra workers are the cause. It tells nothing of other projects.
func (v *verdict) explain(need jobqueue.Need) string {
	if v == nil {
		return ""
	}
	pool, denied := v.denied[need]
	switch {
	case v.contest.Holds(need):
		return "room is held for it, and comes free as the jobs on other extra workers end"
	case denied && slices.Contains(v.hasShare, pool):
		return hasItsShare
	case v.gathers.need == need:
		return "the cluster's own workers are kept for it as their jobs end"
	case denied:
		return "extra workers have the room that it needs, and it waits for its turn"
	}
	return ""
}
