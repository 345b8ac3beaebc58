package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/jobqueue"
	"vcn/placement"
)

// Autoscale asks for the extra workers that the queue of a cluster needs, and gives back those that it does not need.
// Jobs get workers in the order of the queue. One that cannot have them is skipped.
type Autoscale struct {
	ID string
	// Stuck says that the scheduler does not start the jobs, although they have had workers for long.
	Stuck bool
}

// autoscaler works out one Autoscale.
type autoscaler struct {
	*round
	v     *fsm.View
	r     *model.Reservation
	inv   *placement.Inventory // with all that the cluster holds; in decide also with the room of keepFree
	quota *quota
	ahead waitlist      // reservations that go first
	boot  time.Duration // until a new worker takes jobs
	lasts map[fsm.WorkerEnd]bool

	bounds       extraBound
	freeRoom     freeRoom
	seatsForLong bool // open-ended jobs wait

	verdict       *verdict             // nil unless clusters compete
	withoutExtras *placement.Inventory // likewise
}

func (r *round) newAutoscaler(v *fsm.View, res *model.Reservation) *autoscaler {
	return &autoscaler{round: r, r: res, bounds: r.boundsOf(v, res), lasts: map[fsm.WorkerEnd]bool{}}
}

// bootOf returns how long a new worker of a cluster needs until it takes jobs. The planner's lock is held.
func (r *round) bootOf(v *fsm.View, res *model.Reservation) time.Duration {
	return r.lead.of(v, &draft{recipes: digests(res.Recipes), nodes: res.Nodes[:1]}, r.now)
}

func (a *Autoscale) propose(r *round) (*Proposal, error) {
	v := r.state.View()
	was, ok := v.Reservation(a.ID)
	if !ok || was.State != api.StateActive || !was.End.After(r.now) {
		return nil, ErrNothingToDo
	}
	queue, cmd := v.Queue(&was), fsm.WorkersFollow{ID: was.ID, Modified: was.Modified}
	if len(queue.Jobs) == 0 && atRest(&was) {
		return nil, ErrNothingToDo
	}
	if p, err := r.prolongOpenEnded(v, &was, queue); p != nil || err != nil {
		return p, err
	}
	switch {
	case len(queue.Jobs) == 0:
	case a.Stuck:
		cmd.Contest.Stuck = true
		queue.Jobs, cmd.Waiting.Reason = nil, "the scheduler does not start the waiting jobs on idle workers; they get none for an hour, or until the queue changes"
	case suspended(v, was.Project):
		queue.Jobs, cmd.Waiting.Reason = nil, "waiting jobs get no extra workers, because the project is suspended"
	}
	p, err := r.newAutoscaler(v, &was).decide(queue, &cmd)
	if err != nil {
		return nil, err
	}
	if len(cmd.Join) > 0 {
		cmd.Binding, err = r.binding(&was, cmd.Join)
	}
	return r.finish(p, cmd, err)
}

// atRest reports whether a cluster has no extra worker to give back, and no word of waiting jobs to take back. Most
// standing queues are so, and need no look at the whole site.
func atRest(r *model.Reservation) bool {
	silent := r.Waiting == api.Waiting{} && r.Contest.IsZero()
	return silent && !r.HasExtras()
}

// load reads the latest state. The planner's lock is held.
func (f *autoscaler) load() error {
	f.v = f.state.View()
	if err := checkUnchanged(f.v, f.r); err != nil {
		return err
	}
	f.inv = f.Planner.inv.sync(f.v)
	f.quota = f.Planner.inv.besidePending(f.v, f.r.Project, quotaOf(f.v, f.r.Project, f.r.Owner, f.r.ID, f.r.Zone, f.now))
	f.ahead = waitlist(f.v.Waitlist()).starving().contenders(f.v)
	f.boot = f.bootOf(f.v, f.r)
	return nil
}

// decide fills in cmd and reserves its capacity. The caller adds the binding.
func (f *autoscaler) decide(queue jobqueue.Queue, cmd *fsm.WorkersFollow) (*Proposal, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.load(); err != nil {
		return nil, err
	}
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
		return nil, ErrNothingToDo
	}
	return f.keep(nil, changePending(f.r, booked)), nil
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
	return earliest(f.now.Add(after+time.Minute-1).Truncate(time.Minute), f.r.End).UTC()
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
	longer, until := ro.clone(), earliest(until, f.horizon())
	least = earliest(least, until)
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
	var wants []placement.NodeRequest
	for _, n := range nodes {
		want := nodeRequest(n)
		if !had.IsZero() {
			want.Host, want.Storage = n.Host, n.Location().Server()
		}
		wants = append(wants, want)
	}
	q := placeRequest(wants, slotTimes{provision: latest(f.now, had.Add(model.Turnaround)), end: until, pack: packs(&f.r.Spec), paravirtual: mayBeParavirtual(f.r.Rolls)})
	q.Clusters = 0
	return q
}

// book seats the new workers of a roster, and returns all that the roster holds beyond the cluster's bookings. The
// error says that hosts, quota or budget have no room for it.
func (f *autoscaler) book(ro roster) (booked []calendar.Booking, err error) {
	steps := ro.steps()
	if len(steps) == 0 {
		return nil, nil
	}
	if err := f.quota.checkShare(f.r.Demand().Share().Plus(f.r.ExtraShare(ro.nodes()))); err != nil {
		return nil, err
	}
	inv := f.inv.Clone()
	for _, s := range steps {
		q := f.request(s.nodes, s.had, s.until)
		if err := f.ahead.before(slotTimes{provision: q.From, end: s.until}); err != nil {
			return nil, err
		}
		plan, err := f.planSeats(inv, s, q)
		if err != nil {
			return nil, err
		}
		for i, seat := range seats(plan) {
			s.nodes[i].Sit(seat)
		}
		inv.Add(plan.Bookings(q)...)
		booked = append(booked, plan.Bookings(q)...)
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
		var limit *limitError
		var behind *behindError
		w := api.Waiting{Workers: len(with.workers) - len(ro.workers)}
		switch _, err := f.book(with); {
		case errors.As(err, &limit):
			w.Reason = "the project's " + limit.limit.Limit + " has no room for its time limit"
		case errors.As(err, &behind):
			w.Reason = "a reservation on the waitlist goes first"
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
	if from, _, err := inv.Earliest(f.request(more, time.Time{}, granted), latest(last, f.now)); err == nil && from.After(f.now) {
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
