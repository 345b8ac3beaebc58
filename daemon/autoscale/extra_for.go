package autoscale

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/jobqueue"
	"vcn/placement"
	"vcn/rolls/guestapi"
)

const (
	// extraSlack is how much further than extraFor a worker may be booked, beside its boot. A job whose limit equals
	// extraFor needs some time to start.
	extraSlack = 5 * startWithin
	// overlongBy is how far beyond the bound a worker must end to be drained for it. Estimates of a boot vary.
	overlongBy = time.Hour
)

// extraBound is how far ahead the extra workers of one cluster are booked.
type extraBound struct {
	extraFor time.Duration // 0: until the slot ends
	slotLeft time.Duration
}

// FollowsExtraFor reports whether the policy extraFor binds a cluster. An older scheduler gives a job without a limit
// the rest of the slot, and would never start it on a worker that ends earlier.
func (s *Scaler) FollowsExtraFor(v *fsm.View, r *model.Reservation) bool {
	rolls, _ := v.Software(r, &r.Nodes[0])
	return s.planner.Catalog(r.Project).HasAbility(rolls, guestapi.OpenJobs)
}

func (r *round) boundsOf(res *model.Reservation) extraBound {
	b := extraBound{slotLeft: res.End.Sub(r.now)}
	if m, _ := r.v.Meta(); m.Policy.ExtraFor > 0 && r.FollowsExtraFor(r.v, res) {
		b.extraFor = m.Policy.ExtraFor
	}
	return b
}

// binds reports whether extra workers must end before the slot does.
func (b extraBound) binds() bool { return b.extraFor > 0 && b.extraFor < b.slotLeft }

// ahead returns for how long from now a worker that runs may be booked.
func (b extraBound) ahead() time.Duration {
	if !b.binds() {
		return b.slotLeft
	}
	return b.extraFor + extraSlack
}

func (b extraBound) excludes(j jobqueue.Jobs) bool {
	return b.binds() && time.Duration(j.Seconds)*time.Second > b.extraFor
}

// fit returns the jobs that extra workers may serve. Those without a limit have the one with which they start.
func (b extraBound) fit(jobs []jobqueue.Jobs) []jobqueue.Jobs {
	jobs = slices.DeleteFunc(slices.Clone(jobs), b.excludes)
	for i := range jobs {
		if jobs[i].Seconds == 0 && b.extraFor > 0 {
			jobs[i].Seconds = int(guestapi.OpenJobLimit(b.extraFor) / time.Second)
		}
	}
	return jobs
}

func (b extraBound) hasOpenEnded(jobs []jobqueue.Jobs) bool {
	return b.extraFor > 0 && slices.ContainsFunc(jobs, func(j jobqueue.Jobs) bool { return j.Seconds == 0 })
}

// explain adds to a reason that some job is too long. Beside an endless queue it would otherwise never be said.
func (b extraBound) explain(w *api.Waiting, jobs []jobqueue.Jobs) {
	if !slices.ContainsFunc(jobs, b.excludes) {
		return
	}
	if w.Reason != "" {
		w.Reason += "; "
	}
	w.Reason += fmt.Sprintf("a job's time limit is above the %s for which extra workers are booked (extraFor): "+
		"give it a shorter limit or none, or give the cluster fixed workers", api.FormatDuration(b.extraFor))
}

// horizon returns the latest end that an extra worker may get.
func (f *autoscaler) horizon() time.Time { return f.end(f.bounds.ahead() + f.boot) }

// planSeats places workers. While open-ended jobs wait, new ones go to the hosts on which they could stay longest.
func (f *autoscaler) planSeats(inv *placement.Inventory, s endStep, q placement.Request) (placement.Plan, error) {
	seats, err := inv.Plan(q)
	if err != nil || !s.had.IsZero() || !f.seatsForLong {
		return seats, err
	}
	for ahead := f.bounds.ahead(); f.end(ahead).After(s.until); ahead /= 2 {
		long := f.request(s.nodes, s.had, f.end(ahead))
		long.Brief = true
		if better, err := inv.Plan(long); err == nil {
			return better, nil
		}
	}
	return seats, nil
}

// prolongation gives later ends to the workers whose jobs would otherwise be cut off. It goes before waiting jobs,
// shares and keepFree, because no job is ended for these. Only promises, quotas and budgets stop it.
type prolongation struct {
	*autoscaler
	nodes  []model.Node // of the cluster, with the ends found so far
	booked []calendar.Booking
}

// prolongOpenEnded returns false if no worker is due, or none can be prolonged.
func (r *round) prolongOpenEnded(res *model.Reservation, queue jobqueue.Queue) (plan.Allocation, bool) {
	f := r.newAutoscaler(res)
	target := f.end(f.bounds.ahead())
	open, toEnd := f.dueWorkers(queue, target)
	if len(open)+len(toEnd) == 0 {
		return plan.Allocation{}, false
	}
	f.load()
	f.inv = f.inv.Clone()
	p := prolongation{autoscaler: f, nodes: slices.Clone(res.Nodes)}
	for _, i := range toEnd {
		if p.canProlong(i, res.End) {
			p.setEnd(i, res.End)
		}
	}
	// First all get the same part of a budget. Then some may go on, if a quota has room for them only.
	common := lastMinute(r.now, target, func(until time.Time) bool { return p.withinLimits(open, until) })
	for _, last := range slices.Compact([]time.Time{common, target}) {
		for _, i := range open {
			p.setEnd(i, lastMinute(p.nodes[i].Until, last, func(until time.Time) bool { return p.canProlong(i, until) }))
		}
	}
	cmd := fsm.WorkersProlong{ID: res.ID, Modified: res.Modified}
	for i := range p.nodes {
		if n := &p.nodes[i]; n.Until.After(res.Nodes[i].Until) {
			cmd.Ends = append(cmd.Ends, fsm.WorkerEnd{Node: n.Name, Until: n.Until})
		}
	}
	return plan.Allocation{Cluster: res, Bookings: p.booked, Command: func(fsm.Binding) fsm.Command { return cmd }}, len(cmd.Ends) > 0
}

// dueWorkers returns the indexes of the workers to prolong: those with open-ended jobs, and those whose jobs follow a
// slot that was extended. Without keepFree, decide prolongs the second kind, also in logs of older formats.
func (f *autoscaler) dueWorkers(queue jobqueue.Queue, target time.Time) (open, toEnd []int) {
	due := target
	if target.Before(f.r.End) { // in steps, because each is a change of the frontend
		due = target.Add(-f.bounds.extraFor / 4)
	}
	m, _ := f.v.Meta()
	followsSlot := m.Policy.KeepFree > 0 && !f.bounds.binds()
	for i := range f.r.Nodes {
		switch n := &f.r.Nodes[i]; {
		case !n.CanBeProlonged(f.now), !n.Until.Before(due):
		case slices.Contains(queue.Open, n.Name):
			open = append(open, i)
		case followsSlot && n.ToEnd:
			if slices.Contains(queue.Busy, n.Name) {
				toEnd = append(toEnd, i)
			}
		}
	}
	return open, toEnd
}

// withinLimits reports whether the project's quota and budget let some workers last until a time.
func (p *prolongation) withinLimits(workers []int, until time.Time) bool {
	nodes := slices.Clone(p.nodes)
	for _, i := range workers {
		nodes[i].Until = model.Latest(nodes[i].Until, until)
	}
	return p.checkLimits(nodes) == nil
}

// stay returns what a worker needs of its own hosts for a later end. A cordon ends no job.
func (p *prolongation) stay(i int, until time.Time) placement.Request {
	q := p.request([]*model.Node{&p.nodes[i]}, p.nodes[i].Until, until)
	q.Stay, q.Brief = true, true
	return q
}

func (p *prolongation) canProlong(i int, until time.Time) bool {
	q := p.stay(i, until)
	if _, err := p.inv.Plan(q); err != nil {
		return false
	}
	return !p.capacity.DelaysWaitlist(q) && p.withinLimits([]int{i}, until)
}

func (p *prolongation) setEnd(i int, until time.Time) {
	if !until.After(p.nodes[i].Until) {
		return
	}
	q := p.stay(i, until)
	seat := placement.Assigned{Node: q.Nodes[0].Name, Host: q.Nodes[0].Host, Storage: q.Nodes[0].Storage}
	booked := placement.Plan{Nodes: []placement.Assigned{seat}}.Bookings(q)
	p.inv.Add(booked...)
	p.nodes[i].Until, p.booked = until, append(p.booked, booked...)
}

// lastMinute returns last if it is possible, else the latest possible whole minute after first, else first.
func lastMinute(first, last time.Time, possible func(time.Time) bool) time.Time {
	if !last.After(first) {
		return first
	}
	if possible(last) {
		return last
	}
	minute := func(n int) time.Time { return first.Truncate(time.Minute).Add(time.Duration(n) * time.Minute).UTC() }
	minutes := int((last.Sub(minute(0)) - 1) / time.Minute)
	if minutes == 0 || !possible(minute(1)) { // the usual case, in each round until the worker ends
		return first
	}
	return minute(1 + sort.Search(minutes-1, func(n int) bool { return !possible(minute(n + 2)) }))
}
