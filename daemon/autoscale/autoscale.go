package autoscale

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/jobqueue"
	"vcn/placement"
)

// Scaler plans the extra workers of all clusters. Many goroutines may use it.
type Scaler struct {
	state    plan.State
	planner  *plan.Planner
	division *division // the latest; the planner's lock guards it
	shown    atomic.Pointer[shownShares]
}

// New returns a Scaler.
func New(state plan.State, planner *plan.Planner) *Scaler {
	return &Scaler{state: state, planner: planner}
}

// Reset forgets what was derived from pending plans.
func (s *Scaler) Reset() {
	s.planner.Inspect(time.Time{}, func(*plan.Capacity) { s.division = nil })
}

// Ask asks for the extra workers that the queue of a cluster needs, and gives back those that it does not need. Jobs get
// workers in the order of the queue. One that cannot have them is skipped. stuck says that the scheduler does not
// start the jobs, although they have had workers for long.
func (s *Scaler) Ask(id string, stuck bool) plan.Ask {
	return plan.Allocate(func(c *plan.Capacity) (plan.Allocation, error) { return s.newRound(c).scale(id, stuck) })
}

// round is one attempt to plan. The planner's lock is held.
type round struct {
	*Scaler
	capacity *plan.Capacity
	v        *fsm.View
	now      time.Time
	demands  map[jobqueue.Need]*demand
}

func (s *Scaler) newRound(c *plan.Capacity) *round {
	return &round{Scaler: s, capacity: c, v: c.View, now: c.Now, demands: map[jobqueue.Need]*demand{}}
}

// autoscaler plans one cluster.
type autoscaler struct {
	*round
	r     *model.Reservation
	inv   *placement.Inventory // with all that the cluster holds; in decide also with the room of keepFree
	quota *fsm.Allowance       // nil if no limit binds the cluster
	boot  time.Duration        // until a new worker takes jobs
	lasts map[fsm.WorkerEnd]bool

	failures []model.GroupFailure // with those that this plan has found
	closed   map[string]string    // why workers take no jobs, by name

	bounds       extraBound
	freeRoom     freeRoom
	seatsForLong bool // open-ended jobs wait

	verdict       *verdict             // nil unless clusters compete
	withoutExtras *placement.Inventory // likewise
}

func (r *round) newAutoscaler(res *model.Reservation) *autoscaler {
	return &autoscaler{round: r, r: res, bounds: r.boundsOf(res), boot: r.capacity.BootTime(res), lasts: map[fsm.WorkerEnd]bool{},
		failures: res.Scaling.Failures, closed: r.v.WhyNoJobs(res, r.now)}
}

func (r *round) scale(id string, stuck bool) (plan.Allocation, error) {
	was, ok := r.v.Reservation(id)
	if !ok || was.State != api.StateActive || !was.End.After(r.now) {
		return plan.Allocation{}, plan.ErrNothingToDo
	}
	queue := r.v.Queue(&was)
	if len(queue.Jobs) == 0 && atRest(&was) {
		return plan.Allocation{}, plan.ErrNothingToDo
	}
	f := r.newAutoscaler(&was)
	f.inv, f.quota = r.capacity.Inventory(), r.capacity.Allowance(&was)
	if a, ok := f.followRunningJobs(queue); ok {
		return a, nil
	}
	cmd := fsm.WorkersFollow{ID: was.ID, Modified: was.Modified, Contest: model.Contest{Stuck: stuck && len(queue.Jobs) > 0}}
	booked, err := f.decide(queue, &cmd)
	return plan.Allocation{Cluster: &was, Bookings: booked, NewNodes: cmd.Join, Command: func(b fsm.Binding) fsm.Command {
		cmd.Binding = b
		return cmd
	}}, err
}

func suspended(v *fsm.View, project string) bool {
	p, _ := v.Project(project)
	return p.Suspended != ""
}

// atRest reports whether a cluster has no extra worker to give back, and no word of waiting jobs to take back. Most
// standing queues are so, and need no look at the whole site.
func atRest(r *model.Reservation) bool {
	silent := r.Waiting == api.Waiting{} && r.Contest.IsZero() && len(r.Scaling.Cutoffs) == 0
	return silent && !r.HasExtras()
}

// decide fills in cmd, apart from its binding. It returns what the cluster will hold in addition.
func (f *autoscaler) decide(queue jobqueue.Queue, cmd *fsm.WorkersFollow) ([]calendar.Booking, error) {
	f.freeRoom = findFreeRoom(f.v, f.inv, f.now)
	f.inv, f.seatsForLong = f.freeRoom.bookedIn(f.inv, f.now), f.bounds.hasOpenEnded(queue.Jobs)
	ro := f.dismissFailed(f.newRoster(queue), queue.Out, cmd)
	ro = f.followShares(f.drainSurplus(ro, cmd), cmd)
	ro = f.prolong(ro, func(w *worker) bool { return w.busy && !w.out && w.node.ToEnd }, f.r.End, f.r.End) // the slot was extended
	switch {
	case cmd.Contest.Stuck:
		refuseAll(queue.Jobs, stuckReason, cmd)
	case suspended(f.v, f.r.Project):
		refuseAll(queue.Jobs, suspendedReason, cmd)
	default:
		ro = f.serveQueue(ro, queue.Jobs, cmd)
	}
	booked, err := f.book(ro)
	if err != nil {
		return nil, err
	}
	if cmd.Scaling.Cutoffs, cmd.Scaling.Failures = f.cutoffs(queue), f.failures; !f.v.Uses(fsm.ScalingNotes) {
		cmd.Scaling = model.Scaling{}
	}
	if ro.changes(queue.Idle, cmd); len(cmd.Join)+len(cmd.Prolong)+len(cmd.Leave) == 0 && !f.hasNews(queue.Jobs, cmd) {
		return nil, plan.ErrNothingToDo
	}
	return booked, nil
}

// refuseAll gives all jobs the same reason.
func refuseAll(queue []jobqueue.Jobs, reason string, cmd *fsm.WorkersFollow) {
	for _, jobs := range queue {
		cmd.Waiting.Reason = reason
		cmd.Scaling.Reasons = append(cmd.Scaling.Reasons, model.WaitReason{Need: jobs.Need, Waiting: cmd.Waiting})
	}
}

// serveQueue gives workers to the jobs of a queue in its order, and writes into cmd why jobs wait.
func (f *autoscaler) serveQueue(ro roster, queue []jobqueue.Jobs, cmd *fsm.WorkersFollow) roster {
	var left []jobqueue.Need
	for _, jobs := range queue {
		var reason api.Waiting
		if f.bounds.excludes(jobs.Need) {
			reason.Reason = f.bounds.reason()
		} else {
			before, need, served := ro, f.bounds.planned(jobs.Need), 0
			if ro, served = f.serve(ro, jobqueue.Jobs{Count: jobs.Count, Need: need}); served < jobs.Count {
				reason, left = f.why(ro, need), append(left, need)
				cmd.Waiting = cmp.Or(cmd.Waiting, reason)
			}
			if served == 0 {
				ro = f.prepareWideJob(ro, need, f.bounds.fit(queue))
			} else if ro.awaitsBootSince(before) {
				reason = besideStarting(reason)
			}
		}
		if reason.Reason != "" {
			cmd.Scaling.Reasons = append(cmd.Scaling.Reasons, model.WaitReason{Need: jobs.Need, Waiting: reason})
		}
	}
	if slices.ContainsFunc(queue, func(j jobqueue.Jobs) bool { return f.bounds.excludes(j.Need) }) {
		// Waiting is all that some clients show. Beside an endless queue this reason would never be first.
		cmd.Waiting.Reason = strings.TrimPrefix(cmd.Waiting.Reason+"; "+f.bounds.reason(), "; ")
	}
	for _, need := range left { // so that the next job starts as soon as one ends
		limit, d := f.limit(need), f.demand(need)
		ro = f.prolong(ro, func(w *worker) bool { return w.busy && !w.outOfService && d.suits(w) }, f.end(limit+startWithin), f.end(limit+max(limit/2, 5*startWithin)))
	}
	return ro
}

// hasNews reports whether a command says something else than the state. The reasons of jobs that have left the queue
// are not worth an entry.
func (f *autoscaler) hasNews(queue []jobqueue.Jobs, cmd *fsm.WorkersFollow) bool {
	was, is := f.r.Scaling, cmd.Scaling
	if cmd.Waiting != f.r.Waiting || !cmd.Contest.Equal(f.r.Contest) {
		return true
	}
	sameCutoffs := slices.EqualFunc(was.Cutoffs, is.Cutoffs, func(a, b api.Cutoff) bool {
		return a.Stop.Equal(b.Stop) && a.Reason == b.Reason && slices.Equal(a.Workers, b.Workers)
	})
	return !sameCutoffs || slices.ContainsFunc(queue, func(j jobqueue.Jobs) bool { return was.Reason(j.Need) != is.Reason(j.Need) })
}

// startWithin is how long a scheduler may need to start a job on a worker that is free.
const startWithin = time.Minute

// limit returns for how long a job may run.
func (f *autoscaler) limit(need jobqueue.Need) time.Duration {
	if need.Seconds == 0 {
		return f.r.End.Sub(f.now)
	}
	return time.Duration(need.Seconds) * time.Second
}

// end returns the first whole minute after a time from now, or the end of the slot if that is earlier.
func (f *autoscaler) end(after time.Duration) time.Time {
	return model.Earliest(f.now.Add(after+time.Minute-1).Truncate(time.Minute), f.r.End).UTC()
}

// ends returns the earliest end of a worker on which a job can start, and the end that a worker gets for it. That one
// is later by a boot, so that it is still good when all workers of the job are ready.
func (f *autoscaler) ends(need jobqueue.Need) (least, granted time.Time) {
	return f.end(f.limit(need) + startWithin), f.end(f.limit(need) + 2*startWithin + f.boot)
}

// serve gives workers to as many of some jobs as possible.
func (f *autoscaler) serve(ro roster, jobs jobqueue.Jobs) (roster, int) {
	served, groups := 0, f.verdict.allowing(ro, jobs.Need, f.groupsFor(jobs.Need))
	for _, supply := range slices.Insert(supplies(groups), 0, nil) { // first without new workers
		most, n := f.assign(ro, jobs.Need, jobs.Count-served, supply...)
		if _, err := f.book(most); err != nil {
			n = sort.Search(n-1, func(fewer int) bool {
				some, _ := f.assign(ro, jobs.Need, fewer+1, supply...)
				_, err := f.book(some)
				return err != nil
			})
			most, _ = f.assign(ro, jobs.Need, n, supply...)
		}
		if ro, served = most, served+n; served == jobs.Count {
			break
		}
	}
	return ro, served
}

// isTooLate reports whether a new worker would not be ready before the slot ends.
func (f *autoscaler) isTooLate() bool { return f.now.Add(f.boot + startWithin).After(f.r.End) }

// assign returns the roster with up to count jobs on it, and their number. It may add workers of some groups.
func (f *autoscaler) assign(ro roster, need jobqueue.Need, count int, groups ...api.WorkerGroup) (roster, int) {
	least, granted := f.ends(need)
	groups = slices.DeleteFunc(slices.Clone(groups), func(g api.WorkerGroup) bool {
		_, paused := f.pause(g.Name)
		return paused || f.isTooLate()
	})
	return ro.assign(f.demand(need), count, groups, least, granted, func(n *model.Node) bool { return f.canLast(n, granted) })
}

// prolong gives a later end to each chosen extra worker that ends before least, as far as there is room.
func (f *autoscaler) prolong(ro roster, chosen func(*worker) bool, least, until time.Time) roster {
	longer, until := ro.clone(), model.Earliest(until, f.horizon())
	least = model.Earliest(least, until)
	for i := range longer.workers {
		w := &longer.workers[i]
		if !w.node.Extra() || !w.until.Before(least) {
			continue
		}
		if chosen(w) && f.canLast(&w.node, until) {
			w.until = until
		}
	}
	if _, err := f.book(longer); err != nil {
		return ro
	}
	return longer
}

// canLast reports whether the hosts of an extra worker have room for it until a later end.
func (f *autoscaler) canLast(n *model.Node, until time.Time) bool {
	if f.verdict.mustYield(n.Name) {
		return false
	}
	k := fsm.WorkerEnd{Node: n.Name, Until: until}
	if _, known := f.lasts[k]; !known {
		_, err := f.inv.Plan(f.request([]*model.Node{n}, n.Until, until))
		f.lasts[k] = err == nil
	}
	return f.lasts[k]
}

// request returns what workers need whose end moves from one time to another. New ones have had no end.
func (f *autoscaler) request(nodes []*model.Node, had, until time.Time) placement.Request {
	q := plan.WorkersRequest(f.r, nodes, model.Latest(f.now, had.Add(model.Turnaround)), until)
	if !had.IsZero() {
		for i, n := range nodes {
			q.Nodes[i].Host, q.Nodes[i].Storage = n.Host, n.Location().Server()
		}
	}
	return q
}

// errWaitlist means that a reservation on the waitlist goes first.
var errWaitlist = errors.New("a reservation on the waitlist goes first")

// limitError names the quota or budget that has no room. It does not wrap the state's error, which would make the plan stale.
type limitError string

func (e limitError) Error() string { return "the project's " + string(e) + " has no room" }

// checkLimits returns a limitError if quota or budgets do not let the cluster have some nodes until their ends.
func (f *autoscaler) checkLimits(nodes []model.Node) error {
	if f.quota == nil {
		return nil
	}
	if limit, refused := errors.AsType[*fsm.LimitError](f.quota.Check(f.r.Demand().Share().Plus(f.r.ExtraShare(nodes)), f.now)); refused {
		return limitError(limit.Limit)
	}
	return nil
}

// book seats the new workers of a roster, and returns all that the roster holds beyond the cluster's bookings. The
// error says that hosts, quota or budget have no room for it.
func (f *autoscaler) book(ro roster) (booked []calendar.Booking, err error) {
	steps := ro.steps()
	if len(steps) == 0 {
		return nil, nil
	}
	if err := f.checkLimits(ro.nodes()); err != nil {
		return nil, err
	}
	inv := f.inv.Clone()
	for _, s := range steps {
		q := f.request(s.nodes, s.had, s.until)
		if f.capacity.DelaysWaitlist(q) {
			return nil, errWaitlist
		}
		seats, err := f.planSeats(inv, s, q)
		if err != nil {
			return nil, err
		}
		for i, seat := range seats.Nodes {
			s.nodes[i].Sit(model.Seat{Host: seat.Host, Storage: seat.Storage})
		}
		inv.Add(seats.Bookings(q)...)
		booked = append(booked, seats.Bookings(q)...)
	}
	return booked, nil
}

// groupsFor returns the groups that follow the queue and whose workers can run a part of a job. Those without devices
// come first.
func (f *autoscaler) groupsFor(need jobqueue.Need) []api.WorkerGroup {
	d := f.demand(need)
	groups := slices.DeleteFunc(slices.Clone(f.r.Spec.Workers), func(g api.WorkerGroup) bool { return g.UpTo == 0 || !d.mayUse(g) })
	sort.SliceStable(groups, func(i, j int) bool { return groups[i].Devices == "" && groups[j].Devices != "" })
	return groups
}

// supplies returns the sets of groups from which a job may get its new workers, best first: each group alone, and then
// all together.
func supplies(groups []api.WorkerGroup) [][]api.WorkerGroup {
	all := slices.Collect(slices.Chunk(groups, 1))
	if len(groups) > 1 {
		all = append(all, groups)
	}
	return all
}
