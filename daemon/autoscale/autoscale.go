package autoscale

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/api/wording"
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
}

func (s *Scaler) newRound(c *plan.Capacity) *round {
	return &round{Scaler: s, capacity: c, v: c.View, now: c.Now}
}

// autoscaler plans one cluster.
type autoscaler struct {
	*round
	r     *model.Reservation
	inv   *placement.Inventory // with all that the cluster holds; in decide also with the room of keepFree
	quota *fsm.Allowance       // nil if no limit binds the cluster
	boot  time.Duration        // until a new worker takes jobs
	lasts map[fsm.WorkerEnd]bool

	bounds       extraBound
	freeRoom     freeRoom
	seatsForLong bool // open-ended jobs wait

	verdict       *verdict             // nil unless clusters compete
	withoutExtras *placement.Inventory // likewise
}

func (r *round) newAutoscaler(res *model.Reservation) *autoscaler {
	return &autoscaler{round: r, r: res, bounds: r.boundsOf(res), lasts: map[fsm.WorkerEnd]bool{}}
}

func (r *round) scale(id string, stuck bool) (plan.Allocation, error) {
	was, ok := r.v.Reservation(id)
	if !ok || was.State != api.StateActive || !was.End.After(r.now) {
		return plan.Allocation{}, plan.ErrNothingToDo
	}
	queue, cmd := r.v.Queue(&was), fsm.WorkersFollow{ID: was.ID, Modified: was.Modified}
	if len(queue.Jobs) == 0 && atRest(&was) {
		return plan.Allocation{}, plan.ErrNothingToDo
	}
	if a, ok := r.prolongOpenEnded(&was, queue); ok {
		return a, nil
	}
	switch {
	case len(queue.Jobs) == 0:
	case stuck:
		cmd.Contest.Stuck = true
		queue.Jobs, cmd.Waiting.Reason = nil, "the scheduler does not start the waiting jobs on idle workers; they get none for an hour, or until the queue changes"
	case suspended(r.v, was.Project):
		queue.Jobs, cmd.Waiting.Reason = nil, "waiting jobs get no extra workers, because the project is suspended"
	}
	booked, err := r.newAutoscaler(&was).decide(queue, &cmd)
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
	silent := r.Waiting == api.Waiting{} && r.Contest.IsZero()
	return silent && !r.HasExtras()
}

// load reads what hosts, quota and budgets have left for the cluster.
func (f *autoscaler) load() {
	f.inv, f.quota, f.boot = f.capacity.Inventory(), f.capacity.Allowance(f.r), f.capacity.BootTime(f.r)
}

// decide fills in cmd, apart from its binding. It returns what the cluster will hold in addition.
func (f *autoscaler) decide(queue jobqueue.Queue, cmd *fsm.WorkersFollow) ([]calendar.Booking, error) {
	f.load()
	f.freeRoom = findFreeRoom(f.v, f.inv, f.now)
	f.inv, f.seatsForLong = f.freeRoom.bookedIn(f.inv, f.now), f.bounds.hasOpenEnded(queue.Jobs)
	ro := f.followShares(f.drainSurplus(newRoster(f.r, queue.Busy, f.now), cmd), cmd)
	ro = f.prolong(ro, func(w *worker) bool { return w.busy && w.node.ToEnd }, f.r.End, f.r.End) // the slot was extended
	var left []jobqueue.Need
	fitting := f.bounds.fit(queue.Jobs)
	for _, jobs := range fitting {
		var served int
		if ro, served = f.serve(ro, jobs); served < jobs.Count {
			if left = append(left, jobs.Need); cmd.Waiting.Reason == "" {
				cmd.Waiting = f.why(ro, jobs.Need)
			}
		}
		if served == 0 {
			ro = f.prepareWideJob(ro, jobs.Need, fitting)
		}
	}
	f.bounds.explain(&cmd.Waiting, queue.Jobs)
	for _, need := range left { // so that the next job starts as soon as one ends
		limit := f.limit(need)
		ro = f.prolong(ro, func(w *worker) bool { return w.busy && w.whole.takes(need) > 0 }, f.end(limit+startWithin), f.end(limit+max(limit/2, 5*startWithin)))
	}
	booked, err := f.book(ro)
	if err != nil {
		return nil, err
	}
	sameWords := cmd.Waiting == f.r.Waiting && cmd.Contest.Equal(f.r.Contest)
	if ro.changes(queue.Idle, cmd); len(cmd.Join)+len(cmd.Prolong)+len(cmd.Leave) == 0 && sameWords {
		return nil, plan.ErrNothingToDo
	}
	return booked, nil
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
	served := 0
	for _, g := range append([]api.WorkerGroup{{}}, groupsFor(f.r, jobs.Need)...) { // first without new workers
		g = f.verdict.allowing(ro, jobs.Need, g)
		most, n := f.assign(ro, jobs.Need, jobs.Count-served, g)
		if _, err := f.book(most); err != nil {
			n = sort.Search(n-1, func(fewer int) bool {
				some, _ := f.assign(ro, jobs.Need, fewer+1, g)
				_, err := f.book(some)
				return err != nil
			})
			most, _ = f.assign(ro, jobs.Need, n, g)
		}
		if ro, served = most, served+n; served == jobs.Count {
			break
		}
	}
	return ro, served
}

// assign returns the roster with up to count jobs on it, and their number. It may add workers of a group.
func (f *autoscaler) assign(ro roster, need jobqueue.Need, count int, g api.WorkerGroup) (roster, int) {
	least, granted := f.ends(need)
	if f.now.Add(f.boot + startWithin).After(f.r.End) {
		g.UpTo = 0 // it would not be ready in time
	}
	return ro.assign(need, count, g, least, granted, func(n *model.Node) bool { return f.canLast(n, granted) })
}

// prolong gives a later end to each chosen extra worker that ends before least, as far as there is room.
func (f *autoscaler) prolong(ro roster, chosen func(*worker) bool, least, until time.Time) roster {
	longer, until := ro.clone(), model.Earliest(until, f.horizon())
	least = model.Earliest(least, until)
	for i := range longer.workers {
		if w := &longer.workers[i]; w.node.Extra() && w.until.Before(least) && chosen(w) && f.canLast(&w.node, until) {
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

// why says why a job has got no workers. Its text names no present time, so that it is no news when it is found again.
func (f *autoscaler) why(ro roster, need jobqueue.Need) api.Waiting {
	groups := groupsFor(f.r, need)
	for _, g := range groups {
		with, n := f.assign(ro, need, 1, g)
		if n == 0 {
			continue
		}
		var limit limitError
		w := api.Waiting{Workers: len(with.workers) - len(ro.workers)}
		switch _, err := f.book(with); {
		case errors.As(err, &limit):
			w.Reason = limit.Error() + " for its time limit"
		case errors.Is(err, errWaitlist):
			w.Reason = err.Error()
		case f.verdict.explain(need) != "":
			w.Reason = f.verdict.explain(need)
		default:
			w.From, w.Reason = f.roomFrom(ro, with, need)
			w.Reason = f.explainKeptFree(w.Reason, with)
		}
		return w
	}
	switch {
	case len(groups) == 0:
		return api.Waiting{Reason: "a job needs more cores, memory or devices than the extra workers of this cluster have"}
	case f.now.Add(f.boot + startWithin).After(f.r.End):
		return api.Waiting{Reason: "the slot ends before an extra worker would be ready"}
	case need.Workers <= groups[0].UpTo && f.givesBack(groups[0]):
		return api.Waiting{Reason: hasItsShare}
	}
	limit := wording.Count(groups[0].UpTo, "worker")
	if len(f.r.Spec.Workers) > 1 {
		limit += " in the group " + groups[0].Name
	}
	if need.Workers > groups[0].UpTo {
		return api.Waiting{Reason: fmt.Sprintf("a job asks for %d workers, and the cluster grows to %s at most; its owner can raise that", need.Workers, limit)}
	}
	return api.Waiting{Reason: "other jobs have to end first, because the cluster grows to " + limit + " at most; its owner can raise that"}
}

// roomFrom returns when hosts have room for the workers that one roster has more than another.
func (f *autoscaler) roomFrom(ro, with roster, need jobqueue.Need) (time.Time, string) {
	inv := cmp.Or(f.withoutExtras, f.inv).Clone() // while clusters compete, the ends of extra workers change all the time
	if booked, err := f.book(ro); err == nil {
		inv.Add(booked...)
	}
	var more []*model.Node
	for i := range with.workers[len(ro.workers):] {
		more = append(more, &with.workers[len(ro.workers)+i].node)
	}
	_, granted := f.ends(need)
	last := f.r.End.Add(-f.boot - time.Duration(need.Seconds)*time.Second)
	if from, _, err := inv.Earliest(f.request(more, time.Time{}, granted), model.Latest(last, f.now)); err == nil && from.After(f.now) {
		// Room that is held past its time comes free later with each commit. An exact time would be news each time.
		return f.end(from.Sub(f.now)), "hosts are booked until then"
	} else if need.Seconds == 0 {
		return time.Time{}, "no host has room until the slot ends; a job with a time limit needs less"
	}
	return time.Time{}, "no host has room for its time limit before the slot ends"
}

// groupsFor returns the groups that follow the queue and whose workers can run a job. Those without devices come first.
func groupsFor(r *model.Reservation, need jobqueue.Need) []api.WorkerGroup {
	groups := slices.DeleteFunc(slices.Clone(r.Spec.Workers), func(g api.WorkerGroup) bool {
		return g.UpTo == 0 || sizeOfWorker(new(model.WorkerOf(g, "", ""))).takes(need) == 0
	})
	sort.SliceStable(groups, func(i, j int) bool { return groups[i].Devices == "" && groups[j].Devices != "" })
	return groups
}
