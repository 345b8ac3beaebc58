package autoscale

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
	"vcn/internal/jobqueue"
	"vcn/internal/plaintext"
)

// No reason names the present time or the number of jobs, because each new text is a log entry.

const (
	stuckReason     = "the scheduler does not start the waiting jobs on idle workers; they get none for an hour, or until the queue changes"
	suspendedReason = "waiting jobs get no extra workers, because the project is suspended"
	startingReason  = "a worker is starting"
	// namesBytesMax bounds a list of workers in a reason.
	namesBytesMax = 100
)

// besideStarting returns the reason for some jobs, given that workers start for some or all of them.
func besideStarting(rest api.Waiting) api.Waiting {
	if rest.Reason == "" {
		return api.Waiting{Reason: startingReason}
	}
	rest.Reason += " (" + startingReason + " for the first of these jobs)"
	return rest
}

// why says why a job has got no workers.
func (f *autoscaler) why(ro roster, need jobqueue.Need) api.Waiting {
	d, groups := f.demand(need), f.groupsFor(need)
	for _, supply := range supplies(groups) {
		if with, n := f.assign(ro, need, 1, supply...); n > 0 {
			return f.whyNotBooked(ro, with, need)
		}
	}
	// Each step takes away another obstacle. The first that lets the job run is the reason.
	try := func(ro roster) (roster, bool) {
		with, n := ro.assign(d, 1, groups, f.now, f.now, func(*model.Node) bool { return true })
		return with, n > 0
	}
	usable := ro.staying().emptied(func(w *worker) bool { return !w.outOfService })
	if _, ok := try(usable); !ok {
		if _, ok := try(usable.emptied(func(*worker) bool { return true })); ok {
			return api.Waiting{Reason: whyOutOfService(ro, d)}
		}
		return api.Waiting{Reason: f.whyNever(need, groups)}
	}
	if len(groups) == 0 {
		return api.Waiting{Reason: "other jobs have to end first, because only fixed workers will do"}
	}
	if f.isTooLate() {
		return api.Waiting{Reason: "the slot ends before an extra worker would be ready"}
	}
	if with, ok := try(ro); ok {
		for _, w := range with.workers[len(ro.workers):] {
			if failure, paused := f.pause(w.node.Group); paused {
				return api.Waiting{Workers: len(with.workers) - len(ro.workers), Reason: fmt.Sprintf(
					"new workers of the group %s keep failing; the last one was %s. vcn tries again at %s, or when the cluster is changed",
					failure.Group, failure.Cause, pausedUntil(failure).Format(time.RFC3339))}
			}
		}
	}
	if f.givesBack(groups[0]) {
		return api.Waiting{Reason: hasItsShare}
	}
	if _, ok := try(ro.staying()); ok {
		return api.Waiting{Reason: "workers that cannot take further jobs have to be given back first"}
	}
	if need.On+need.With != "" {
		return api.Waiting{Reason: "other jobs have to end first, because only certain workers will do"}
	}
	return api.Waiting{Reason: "other jobs have to end first, because " + f.growsTo(groups)}
}

// whyNotBooked says why the workers that one roster has more than another cannot be booked.
func (f *autoscaler) whyNotBooked(ro, with roster, need jobqueue.Need) api.Waiting {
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

// whyOutOfService names the workers that a job needs, and that take no jobs. Those that vcn itself has drained come
// back without an admin.
func whyOutOfService(ro roster, d *demand) string {
	var drainedByVcn, others []string
	for i := range ro.workers {
		switch w := &ro.workers[i]; {
		case !w.outOfService || !d.suits(w):
		case w.node.Renews() || w.node.Evict || ro.r.Patching.Turn(&w.node) != nil:
			drainedByVcn = append(drainedByVcn, w.node.Name)
		default:
			others = append(others, w.node.Name)
		}
	}
	list := func(names []string) string { return plaintext.Clip(hostlist.Fold(names), namesBytesMax, "…") }
	if len(others) == 0 {
		return "too few workers are in service until vcn has renewed or moved " + list(drainedByVcn)
	}
	return "too few workers are in service; an admin can start or resume " + list(others)
}

// whyNever says why the cluster could not run a job even if it were empty.
func (f *autoscaler) whyNever(need jobqueue.Need, groups []api.WorkerGroup) string {
	d := f.demand(need)
	hasSizeFor := func(c component) bool {
		return slices.ContainsFunc(f.r.Spec.Workers, func(g api.WorkerGroup) bool { return g.RunsJobs() && sizeOfGroup(g).takes(c.Need) > 0 })
	}
	for _, c := range d.parts {
		if !hasSizeFor(c) {
			return "the request is for more cores, memory or devices than the workers of this cluster have"
		}
	}
	switch {
	case slices.ContainsFunc(d.parts, func(c component) bool { return c.on != nil || c.with != nil }):
		return "the workers that the request allows are too few or too small, even if the cluster grows as far as it may"
	case len(groups) == 0:
		return "the fixed workers are too few, and extra workers have too few cores, memory or devices"
	}
	return fmt.Sprintf("the request is for %s, and %s", wording.Count(d.workers, "worker"), f.growsTo(groups))
}

func (f *autoscaler) growsTo(groups []api.WorkerGroup) string {
	most := 0
	for _, g := range groups {
		most += g.UpTo
	}
	limit := wording.Count(most, "worker")
	switch {
	case len(groups) > 1:
		limit += " that will do"
	case len(f.r.Spec.Workers) > 1:
		limit += " in the group " + groups[0].Name
	}
	return "the cluster grows to " + limit + " at most; its owner can raise that"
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
