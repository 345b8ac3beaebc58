package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// followerRoll is the roll of the worlds' catalog whose scheduler lets limits follow workers.
	followerRoll = "follower"
	// planAgeMax is how long a plan may take to be committed. Meanwhile its policy and its hosts may have changed.
	planAgeMax = 2 * time.Minute
	// bootMax is more than the time that a world's planner allows for a worker's boot and a job's start.
	bootMax = 30 * time.Minute
)

// bounds has the operator set and change extraFor and keepFree, in worlds with queues.
type bounds struct {
	w        *World
	used     bool
	site     string    // the policy, the hosts and the fixed nodes, as last seen
	siteFrom time.Time // since when they are so
}

func (b *bounds) begin() {
	w := b.w
	if b.used = w.queues.used && w.seed%56 != 3; !b.used {
		return
	}
	for at := time.Duration(0); at < busyFor; at += time.Duration(w.rng.Int64N(int64(3 * time.Hour))) {
		extraFor := []string{"0s", "20m", "30m", "1h", "2h"}[w.rng.IntN(5)]
		keepFree := []string{"0%", "10%", "25%", "50%", "70%"}[w.rng.IntN(5)]
		w.sched.after(at, "policy", func() {
			w.operator("bound extra workers by "+extraFor+" and "+keepFree, func(ctx context.Context, c *control.Control) error {
				p := c.Policy()
				p.ExtraFor, p.KeepFree = extraFor, keepFree
				return c.SetPolicy(ctx, operator(), p)
			})
		})
	}
}

// addRoll gives most clusters with a queue the newer scheduler. The others are as those of an earlier release.
func (b *bounds) addRoll(spec *api.Spec) {
	if b.used && b.w.rng.IntN(4) > 0 {
		spec.Rolls = append(spec.Rolls, followerRoll)
	}
}

// extraFor returns the bound that a cluster's scheduler knows of, or 0.
func extraFor(v *fsm.View, r *model.Reservation) time.Duration {
	if m, _ := v.Meta(); slices.Contains(r.Spec.Rolls, followerRoll) {
		return m.Policy.ExtraFor
	}
	return 0
}

// coreCount is what the compute hosts have now.
type coreCount struct{ all, free, extra, draining int }

// countCores is false unless all hosts are plainly in service, and the operator's percentage is a number of cores.
func (b *bounds) countCores(v *fsm.View) (c coreCount, wanted int, ok bool) {
	for _, h := range v.Hosts() {
		inService := h.Status == model.HostAlive && !h.IsCordoned()
		if !inService || len(h.Maintenance) > 0 {
			return c, 0, false
		}
		if slices.Contains(h.Classes, api.ClassCompute) {
			c.all, c.free = c.all+h.CPUs, c.free+max(h.CPUs-coresAt(v, h.ID, v.Clock()), 0)
		}
	}
	for r := range v.Elastic() {
		for _, n := range r.Nodes {
			if n.Extra() && n.Leaving {
				c.draining += n.CPUs
			} else if n.Extra() {
				c.extra += n.CPUs
			}
		}
	}
	m, _ := v.Meta()
	wanted = c.all * m.Policy.KeepFree / 100
	return c, wanted, wanted > 0
}

// check returns an error if the entry e books an extra worker too far ahead, or into the room that is to stay free.
func (b *bounds) check(before, v *fsm.View, e *entry) error {
	if !b.used {
		return nil
	}
	m, _ := v.Meta()
	had, _, _ := b.countCores(before)
	has, wanted, counted := b.countCores(v)
	site := fmt.Sprint(m.Policy.ExtraFor, m.Policy.KeepFree, has.all, has.free+has.extra+has.draining)
	if site != b.site {
		b.site, b.siteFrom = site, v.Clock()
	}
	if e.by != "autoscale" || v.Clock().Sub(b.siteFrom) < planAgeMax {
		return nil
	}
	grows := has.extra+has.draining > had.extra+had.draining
	if counted && grows && has.free < wanted {
		return fmt.Errorf("new extra workers leave %d of %d cores free, and the operator wants %d%%", has.free, has.all, m.Policy.KeepFree)
	}
	for r := range v.Elastic() {
		old, _ := before.Reservation(r.ID)
		bound := extraFor(v, r)
		for _, n := range r.Nodes {
			hadIt := slices.ContainsFunc(old.Nodes, func(o model.Node) bool { return o.Name == n.Name && o.Until.Equal(n.Until) })
			if tooFar := bound > 0 && n.Until.Sub(v.Clock()) > bound+bootMax; tooFar && !hadIt {
				return fmt.Errorf("%s of %s is booked %s ahead, and the operator wants at most %s", n.Name, r.Name, n.Until.Sub(v.Clock()), bound)
			}
		}
	}
	return nil
}

// debts lists room that nobody makes free, and jobs without a limit that will be cut off although they could go on.
func (b *bounds) debts(v *fsm.View, now time.Time) (out []debt) {
	if !b.used {
		return nil
	}
	if c, wanted, counted := b.countCores(v); counted && c.extra > 0 && c.free+c.draining < wanted {
		out = append(out, debt{fmt.Sprintf("extra workers keep %d of the %d cores that are to be free", wanted-c.free-c.draining, wanted), pollsWithin})
	}
	if len(v.Waitlist()) > 0 { // one that has waited for long goes first
		return out
	}
	for r := range v.Elastic() {
		if v.QueueText(r) == "" || !b.w.host(r.Nodes[0].Host).inOrder() { // nobody knows of its jobs
			continue
		}
		for _, n := range r.Nodes {
			endsSoon := n.Until.Sub(now) < max(extraFor(v, r)/2, 15*time.Minute) && n.Until.Before(r.End)
			if !endsSoon || !b.w.queues.runsOpenJob(r.ID, n.Name) {
				continue
			}
			longer := fsm.WorkerEnd{Node: n.Name, Until: model.Earliest(n.Until.Add(5*time.Minute), r.End)}
			if shutsDownAt(v, n.Until, longer.Until.Add(model.Turnaround)) {
				continue
			}
			if v.DryRun().Apply(fsm.WorkersProlong{ID: r.ID, Modified: r.Modified, Ends: []fsm.WorkerEnd{longer}}, now) == nil {
				out = append(out, debt{fmt.Sprintf("%s of %s has a job without a limit, and room beyond its end at %s", n.Name, r.Name, n.Until), examineEvery})
			}
		}
	}
	return out
}

// shutsDownAt reports whether the site is to be off at some time between two. The state books nothing for that.
func shutsDownAt(v *fsm.View, from, until time.Time) bool {
	for _, s := range v.Shutdowns() {
		if s.Start.Before(until) && s.End.After(from) {
			return true
		}
	}
	return false
}

// requeue takes a job without a limit off workers that end, as the scheduler does.
func (q *queues) requeue(j *job, r *model.Reservation) {
	ends := func(n model.Node) bool {
		endsFirst := n.Extra() && n.Until.Before(r.End)
		return endsFirst && slices.Contains(j.on, n.Name) && time.Until(n.Until) < 2*time.Minute
	}
	if j.open && slices.ContainsFunc(r.Nodes, ends) {
		q.w.note(fmt.Sprint("a job of ", r.Name, " is requeued from ", j.on))
		q.mark(j, "")
		j.on, j.open = nil, false
	}
}

func (q *queues) hasOpenJob() bool {
	return slices.ContainsFunc(q.jobs, func(j *job) bool { return j.open || j.prolonged })
}

func (q *queues) runsOpenJob(cluster, worker string) bool {
	return slices.ContainsFunc(q.jobs, func(j *job) bool { return j.open && j.cluster == cluster && slices.Contains(j.on, worker) })
}
