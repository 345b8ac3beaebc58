package autoscale

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

// rival is a cluster that has extra workers or waiting jobs.
type rival struct {
	*autoscaler
	party
	of      *rivalProject
	queue   jobqueue.Queue
	roster  roster
	extras  []*incumbent       // those that are likely to be empty soonest first
	workers map[string]int     // by group: all that stay or are granted
	begun   map[jobKind]*claim // held claims that are granted again, until the queue is read that far
	verdict *verdict
}

// rivalProject is a project of rivals.
type rivalProject struct {
	party
	rivals []*rival
	// freed and granted are what its quota loses with the workers that go, and gains with those that come.
	freed, granted model.Share
}

// jobKind is the jobs with one need, on the workers of one group. The group is empty for a mixed claim.
type jobKind struct {
	need  jobqueue.Need
	group string
}

// claim asks for the new workers of one job, or of as many jobs as fit on them.
type claim struct {
	jobKind
	by      *rival
	like    *model.Node   // any of its workers; one with devices, if it has such
	mixed   []*model.Node // all its workers, if they may be of several groups
	workers int
	more    int // about how many further jobs of the kind would need
	// first says that nothing else was granted for the kind. Only such a claim may take a turn, because only its room
	// is held for it.
	first bool
	// borrows is set for the first job of a queue if the cluster's other jobs keep it at its share. Its turn would never come.
	borrows bool
	// spare says that it may have only room that is free: a job without GPUs frees no worker with GPUs.
	spare   bool
	outcome outcome
	hosts   []string  // of its workers
	since   time.Time // when its room was first held
}

// outcome is what has become of a claim.
type outcome int

const (
	unfit   outcome = iota // it would not fit even without the extra workers of others
	denied                 // these have its room, and may keep it
	held                   // its room comes free as jobs end
	granted                // its room is free now
)

func (c *rival) newClaim(need jobqueue.Need, g api.WorkerGroup, workers int) *claim {
	like := newWorker(c.r, g, g.Name)
	return &claim{jobKind: jobKind{need, g.Name}, by: c, like: &like, workers: workers, since: c.now.Truncate(time.Minute).UTC()}
}

// newMixedClaim returns the claim for the new workers of one job from several groups, or nil if the job needs none or
// cannot have them. It also returns the roster with that job.
func (c *rival) newMixedClaim(need jobqueue.Need) (*claim, roster) {
	with, _ := c.assign(c.roster, need, 1, c.groupsFor(need)...)
	added := with.workers[len(c.roster.workers):]
	if len(added) == 0 {
		return nil, with
	}
	cl := c.newClaim(need, api.WorkerGroup{}, len(added))
	for _, w := range added {
		if cl.mixed = append(cl.mixed, &w.node); len(cl.mixed) == 1 || w.node.Devices != "" {
			cl.like = &w.node
		}
	}
	return cl, with
}

// nodes returns the workers of a claim.
func (cl *claim) nodes() []*model.Node {
	if cl.mixed != nil {
		return cl.mixed[:cl.workers]
	}
	return slices.Repeat([]*model.Node{cl.like}, cl.workers)
}

// addedTo returns a holding with the workers of a claim.
func (cl *claim) addedTo(h holding) holding {
	if cl.mixed == nil {
		return h.plus(cl.like, cl.workers)
	}
	for _, n := range cl.nodes() {
		h = h.plus(n, 1)
	}
	return h
}

// hasBegun reports whether a claim that is not decided yet was held by an earlier division.
func (cl *claim) hasBegun() bool { return len(cl.hosts) > 0 }

// heldClaims returns the claims whose room an earlier division has begun to free, if their jobs still wait.
func (c *rival) heldClaims() (out []*claim) {
	for _, h := range c.r.Contest.Held {
		if !slices.ContainsFunc(c.queue.Jobs, func(j jobqueue.Jobs) bool { return j.Need == h.Need }) {
			continue
		}
		var cl *claim
		if g, _ := c.r.Group(h.Group); h.Group == "" {
			cl, _ = c.newMixedClaim(h.Need)
		} else if model.Room(g, c.r.Nodes) >= len(h.Hosts) {
			cl = c.newClaim(h.Need, g, len(h.Hosts))
		}
		if cl != nil && cl.workers == len(h.Hosts) {
			cl.first, cl.borrows, cl.hosts, cl.since = true, h.Borrows, h.Hosts, h.Since
			out = append(out, cl)
		}
	}
	return out
}

// claims yields the claims of the queue in its order. The caller sets the outcome of each before it takes the next.
func (c *rival) claims(yield func(*claim) bool) {
	w := claimWalk{rival: c, yield: yield, head: true}
	for _, jobs := range c.queue.Jobs {
		var served int
		c.roster, served = c.assign(c.roster, jobs.Need, jobs.Count)
		groups, needsGPUs := c.groupsFor(jobs.Need), c.demand(jobs.Need).needsGPUs()
		for i, g := range groups {
			if served < jobs.Count && !w.stopped {
				w.spare = i > 0 && g.Devices != "" && !needsGPUs
				served += w.claimGroup(jobs.Need, jobs.Count-served, g, served == 0)
			}
		}
		if len(groups) > 1 {
			w.claimMixed(jobs.Need, jobs.Count-served, !needsGPUs && groups[0].Devices == "")
		}
	}
}

// claimWalk is the state of one pass through a queue.
type claimWalk struct {
	*rival
	yield   func(*claim) bool
	stopped bool
	head    bool // no earlier job could have had new workers
	spare   bool
}

// claimGroup claims workers of one group for some jobs, and returns how many jobs get them. none says that no job of
// their kind has workers yet.
func (w *claimWalk) claimGroup(need jobqueue.Need, count int, g api.WorkerGroup, none bool) int {
	head, first := w.head, w.newClaim(need, g, w.newFor(w.roster, need, 1, g))
	if first.workers > 0 {
		further := (count - 1) / max(sizeOfWorker(first.like).takes(need), 1)
		first.more = min(further*need.AllWorkers(), model.Room(g, w.r.Nodes)-first.workers)
		first.first, first.borrows = true, head && w.lacksOnly(need)
		w.head = w.ask(first) == unfit && head
	}
	if first.outcome < held {
		if head && none && need.AllWorkers() > 1 {
			return w.claimRest(need, g)
		}
		return 0
	}
	got, wanted := first.workers, w.newFor(w.roster, need, count, g)
	for got < wanted {
		next := w.newClaim(need, g, min(wanted-got, need.AllWorkers()))
		if w.ask(next) < held {
			break
		}
		got += next.workers
	}
	var served int
	w.roster, served = w.assign(w.roster, need, count, w.roster.allowing(g, got))
	return served
}

// claimMixed claims workers of several groups for some jobs that no single group can serve, job by job. Each claim is
// granted as a whole or not at all. sparesDevices says that the jobs free no worker with devices.
func (w *claimWalk) claimMixed(need jobqueue.Need, count int, sparesDevices bool) {
	for first := true; count > 0 && !w.stopped; first = false {
		cl, with := w.newMixedClaim(need)
		if cl == nil {
			return
		}
		cl.first, w.spare = first, sparesDevices && cl.like.Devices != ""
		w.head = w.ask(cl) == unfit && w.head
		if cl.outcome < held {
			return
		}
		var beside int // jobs that fit on the same workers
		w.roster, beside = w.assign(with, need, count-1)
		count -= 1 + beside
	}
}

// claimRest claims what a wide job needs beside the cluster's busy workers. It returns 1 if the job gets that.
func (w *claimWalk) claimRest(need jobqueue.Need, g api.WorkerGroup) int {
	with, ok := w.gather(w.roster, need, g)
	if !ok {
		return 0
	}
	if rest := len(with.workers) - len(w.roster.workers); rest > 0 {
		cl := w.newClaim(need, g, rest)
		cl.first, cl.borrows = true, true
		if w.ask(cl) < held {
			return 0
		}
	}
	w.roster, w.head, w.verdict.gathers = with, false, jobKind{need, g.Name}
	return 1
}

// newFor returns the number of new workers that some jobs need.
func (c *rival) newFor(ro roster, need jobqueue.Need, count int, g api.WorkerGroup) int {
	with, _ := c.assign(ro, need, count, g)
	return len(with.workers) - len(ro.workers)
}

// lacksOnly reports whether the cluster has extra workers, and none that could run a job.
func (c *rival) lacksOnly(need jobqueue.Need) bool {
	return len(c.extras) > 0 && !slices.ContainsFunc(c.roster.workers, func(w worker) bool { return c.demand(need).suits(&w) })
}

// ask has a claim decided, as far as it was not granted from the start, and notes the outcome in the verdict.
func (w *claimWalk) ask(cl *claim) outcome {
	rest, begun := *cl, w.begun[cl.jobKind]
	if rest.spare, rest.outcome = w.spare, granted; begun != nil {
		rest.workers, rest.first = cl.workers-begun.workers, false
	}
	if rest.workers > 0 && !w.stopped {
		w.stopped = !w.yield(&rest)
	}
	if w.stopped {
		return unfit
	}
	cl.spare, cl.outcome, cl.hosts = rest.spare, rest.outcome, rest.hosts
	if begun != nil && cl.outcome >= held {
		delete(w.begun, cl.jobKind)
		cl.outcome, cl.hosts = min(cl.outcome, begun.outcome), slices.Concat(begun.hosts, rest.hosts)[:cl.workers]
		cl.since, cl.borrows = begun.since, begun.borrows
	}
	w.verdict.note(cl)
	return cl.outcome
}
