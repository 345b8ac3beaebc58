package autoscale

import (
	"errors"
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
)

// slotSlack is how far beyond the end of the slot a scheduler may put the end of a job that has the rest of the slot.
const slotSlack = 5 * time.Minute

// prolongation gives later ends to the workers whose jobs would otherwise be cut off. It goes before waiting jobs,
// shares and keepFree, because no job is ended for these. Only promises, quotas and budgets stop it.
type prolongation struct {
	*autoscaler
	inv    *placement.Inventory
	nodes  []model.Node // of the cluster, with the ends found so far
	booked []calendar.Booking
}

// wantedEnd is the end that the worker with an index should get.
type wantedEnd struct {
	index int
	until time.Time
}

func (f *autoscaler) newProlongation() *prolongation {
	return &prolongation{autoscaler: f, inv: f.capacity.Inventory().Clone(), nodes: slices.Clone(f.r.Nodes)}
}

// followRunningJobs prolongs the workers whose running jobs may outlast them. It returns false if no worker is due, or
// none can be prolonged.
func (f *autoscaler) followRunningJobs(queue jobqueue.Queue) (plan.Allocation, bool) {
	wanted, toEnd := f.dueWorkers(queue)
	if len(wanted)+len(toEnd) == 0 {
		return plan.Allocation{}, false
	}
	p := f.newProlongation()
	for _, i := range toEnd {
		if p.obstacle(i, f.r.End) == nil {
			p.setEnd(i, f.r.End)
		}
	}
	p.approach(wanted)
	cmd := fsm.WorkersProlong{ID: f.r.ID, Modified: f.r.Modified}
	for i := range p.nodes {
		if n := &p.nodes[i]; n.Until.After(f.r.Nodes[i].Until) {
			cmd.Ends = append(cmd.Ends, fsm.WorkerEnd{Node: n.Name, Until: n.Until})
		}
	}
	return plan.Allocation{Cluster: f.r, Bookings: p.booked, Command: func(fsm.Binding) fsm.Command { return cmd }}, len(cmd.Ends) > 0
}

// endAfter returns the end that a worker needs for jobs that may run until a time.
func (f *autoscaler) endAfter(jobsEnd time.Time) time.Time {
	return f.end(jobsEnd.Sub(f.now) + startWithin)
}

// dueWorkers returns the workers to prolong now. wanted has those with open-ended jobs, and those whose jobs were given
// more time. toEnd has the indexes of those whose jobs follow a slot that was extended. Without keepFree, decide
// prolongs that kind.
func (f *autoscaler) dueWorkers(queue jobqueue.Queue) (wanted []wantedEnd, toEnd []int) {
	target := f.end(f.bounds.ahead())
	due := target
	if target.Before(f.r.End) { // in steps, because each is a change of the frontend
		due = target.Add(-f.bounds.extraFor / 4)
	}
	m, _ := f.v.Meta()
	followsSlot := m.Policy.KeepFree > 0 && !f.bounds.binds()
	for i := range f.r.Nodes {
		n := &f.r.Nodes[i]
		if !n.CanBeProlonged(f.now) {
			continue
		}
		jobsEnd := queue.Until[n.Name]
		outlasted := jobsEnd.After(n.Until)
		switch {
		case outlasted && !f.endAfter(jobsEnd).After(target):
			wanted = append(wanted, wantedEnd{i, f.endAfter(jobsEnd)})
		case !n.Until.Before(due):
		case outlasted || slices.Contains(queue.Open, n.Name):
			wanted = append(wanted, wantedEnd{i, target})
		case followsSlot && n.ToEnd && slices.Contains(queue.Busy, n.Name):
			toEnd = append(toEnd, i)
		}
	}
	return wanted, toEnd
}

// approach brings workers as near to their wanted ends as possible. First all get the same part of a budget. Then some
// may go on, if a quota has room for them only.
func (p *prolongation) approach(wanted []wantedEnd) {
	var last time.Time
	for _, w := range wanted {
		last = model.Latest(last, w.until)
	}
	common := lastMinute(p.now, last, func(until time.Time) bool {
		nodes := slices.Clone(p.nodes)
		for _, w := range wanted {
			nodes[w.index].Until = model.Latest(nodes[w.index].Until, model.Earliest(w.until, until))
		}
		return p.checkLimits(nodes) == nil
	})
	for _, bound := range slices.Compact([]time.Time{common, last}) {
		for _, w := range wanted {
			possible := func(until time.Time) bool { return p.obstacle(w.index, until) == nil }
			p.setEnd(w.index, lastMinute(p.nodes[w.index].Until, model.Earliest(w.until, bound), possible))
		}
	}
}

// cutoffs returns the workers that must stop before their running jobs reach their time limits. It looks beyond
// extraFor, so that people are warned as soon as the calendar or a budget is in the way.
func (f *autoscaler) cutoffs(queue jobqueue.Queue) (out []api.Cutoff) {
	if queue.Unreadable || f.v.QueueText(f.r) == "" { // the jobs may still run
		return slices.DeleteFunc(slices.Clone(f.r.Scaling.Cutoffs), func(c api.Cutoff) bool { return !c.Stop.After(f.now) || !f.r.HasExtras() })
	}
	var wanted []wantedEnd
	for i := range f.r.Nodes {
		if n := &f.r.Nodes[i]; n.CanBeProlonged(f.now) && queue.Until[n.Name].After(n.Until) {
			wanted = append(wanted, wantedEnd{i, f.endAfter(queue.Until[n.Name])})
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	p := f.newProlongation()
	p.approach(wanted)
	for _, w := range wanted {
		n := &p.nodes[w.index]
		reason := p.whyCutOff(w.index, queue.Until[n.Name])
		if reason == "" {
			continue
		}
		at := slices.IndexFunc(out, func(c api.Cutoff) bool { return c.Stop.Equal(n.Until) && c.Reason == reason })
		if at < 0 {
			at, out = len(out), append(out, api.Cutoff{Stop: n.Until, Reason: reason})
		}
		out[at].Workers = append(out[at].Workers, n.Name)
	}
	return out
}

// whyCutOff says why a worker that was prolonged as far as possible stops before its jobs end. It is empty if it does not.
func (p *prolongation) whyCutOff(i int, jobsEnd time.Time) string {
	stop := p.nodes[i].Until
	if !stop.Before(p.r.End) {
		if jobsEnd.After(p.r.End.Add(slotSlack)) {
			return "the cluster's slot ends then"
		}
		return ""
	}
	if err := p.obstacle(i, stop.Add(time.Minute)); err != nil && jobsEnd.After(stop) {
		return err.Error()
	}
	return ""
}

// stay returns what a worker needs of its own hosts for a later end. A cordon ends no job.
func (p *prolongation) stay(i int, until time.Time) placement.Request {
	q := p.request([]*model.Node{&p.nodes[i]}, p.nodes[i].Until, until)
	q.Stay, q.Brief = true, true
	return q
}

var errHostTaken = errors.New("the host is booked for a reservation or a maintenance")

// obstacle returns what keeps a worker from lasting until a time, or nil.
func (p *prolongation) obstacle(i int, until time.Time) error {
	q := p.stay(i, until)
	if _, err := p.inv.Plan(q); err != nil {
		return errHostTaken
	}
	if p.capacity.DelaysWaitlist(q) {
		return errWaitlist
	}
	nodes := slices.Clone(p.nodes)
	nodes[i].Until = until
	return p.checkLimits(nodes)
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
