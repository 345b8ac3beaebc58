package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/hostlist"
)

// A cluster boots in this order: the frontend starts, then the workers do, and it is ready when
// enough of them are (api.Spec.MinWorkers). The others are Joining from then on.
//
// Nodes wait for each other, so progress of any node counts for all. Progress is another state or
// message of a node that is awaited. After StallAfter without any, each node that boots has a stall:
//
//	1  it is restarted
//	2  a worker gets a new disk, if nobody has used the old one; any other node is restarted again
//	3  vcn gives up, and the reservation is degraded until the node is ready

// stallsMax is the stall at which vcn gives up.
const stallsMax = 3

var stalled = "its boot has made no progress for " + api.FormatDuration(StallAfter)

// awaits reports whether the cluster waits for a node's boot.
func (r *Reservation) awaits(n *Node) bool {
	return !n.Leaving && (r.State == api.StateProvisioning || n.Joining || n.Renewed && n.Role == api.RoleWorker)
}

// DoesNotBoot reports whether vcn has given up on the node's boot.
func (n *Node) DoesNotBoot() bool { return n.Stalls >= stallsMax }

// workersReady reports whether all nodes beside the frontend are ready that the cluster needs.
func (r *Reservation) workersReady() bool {
	ready, late := 0, 0
	for i := 1; i < len(r.Nodes); i++ {
		switch n := &r.Nodes[i]; {
		case n.Leaving:
		case !(api.WorkerGroup{Appliance: n.Appliance}).RunsJobs():
			if n.State != NodeReady {
				return false
			}
		case n.State == NodeReady:
			ready++
		default:
			late++
		}
	}
	return late == 0 || r.Spec.MinWorkers > 0 && ready >= r.Spec.MinWorkers
}

// Due returns when a cluster that is not ready was promised to be usable.
func (r *Reservation) Due() time.Time {
	if done := r.Provision.Add(r.Lead); done.After(r.Start) {
		return done
	}
	return r.Start
}

// Expected returns when a cluster that is not ready should be usable. Once it is due, the workers that are missing
// are expected at the pace of those that are ready, and at most after as long again as it has taken.
func (r *Reservation) Expected(now time.Time) time.Time {
	if due := r.Due(); !due.Before(now) || r.State != api.StateProvisioning {
		return due
	}
	ready := 0
	for i := range r.Nodes {
		if r.Nodes[i].State == NodeReady {
			ready++
		}
	}
	left := min(float64(len(r.Nodes)-ready)/float64(ready+1), 1) * float64(now.Sub(r.Provision))
	return now.Add(time.Duration(left) + time.Minute).Truncate(time.Minute)
}

// leaveBehind lets the workers that a cluster has not waited for join it later. It returns their number.
func (r *Reservation) leaveBehind() (late int) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.State != NodeReady && !n.Leaving {
			n.Joining = true
			late++
		}
	}
	return late
}

// booting lets workers start after their frontend, and keeps the time at which the boot stalls.
func (e *edit) booting() {
	t, r := e.t, e.r
	if t.rules < formatThirdRelease {
		return
	}
	started := r.Nodes[0].State == NodeBooting || r.Nodes[0].State == NodeReady
	if wait := r.State == api.StateProvisioning && !started; wait != r.WorkersWait {
		r.WorkersWait, e.dirty = wait, true
		t.touchAll(r.ID)
	}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.State == NodeReady && n.Stalls > 0 {
			n.Stalls, e.dirty = 0, true
		}
	}
	at := r.StallAt
	switch {
	case !started || len(r.suspects()) == 0:
		at = time.Time{}
	case e.progress || at.IsZero():
		at = t.now.Add(StallAfter)
	}
	if !at.Equal(r.StallAt) {
		r.StallAt, e.dirty = at, true
	}
}

// suspects returns the nodes that have a stall if the boot stands still. Nobody can tell what the system of
// an imported image is doing. A frontend is not at fault while some workers are ready and it waits for others.
func (r *Reservation) suspects() (out []*Node) {
	if r.Spec.Image != "" {
		return nil
	}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.State != NodeBooting || n.DoesNotBoot() || !r.awaits(n) {
			continue
		}
		if i > 0 || r.workersReady() || !slices.ContainsFunc(r.Nodes, func(o Node) bool { return o.State == NodeReady }) {
			out = append(out, n)
		}
	}
	return out
}

// unstall acts on a boot that has stood still for too long.
func (t *tx) unstall(r *Reservation) {
	if r.StallAt.IsZero() || r.StallAt.After(t.now) {
		return
	}
	r.StallAt = time.Time{}
	var restarted, replaced, givenUp []string
	for _, n := range r.suspects() {
		unused := n.Role == api.RoleWorker && (r.ParkedAt.IsZero() || n.Renewed) && !n.Evict && n.Renewal == nil && n.Queued == nil
		switch n.Stalls++; {
		case n.DoesNotBoot():
			givenUp = append(givenUp, n.Name)
		case n.Stalls > 1 && unused:
			renewed := n.Renewed
			t.swapDisk(r, n, Volume{})
			n.Renewed, n.Power = renewed, Power{}
			replaced = append(replaced, n.Name)
		default:
			n.Power = Power{Restarts: n.Power.Restarts + 1, Last: "restarted: " + stalled, Index: t.index}
			restarted = append(restarted, n.Name)
		}
	}
	tell := func(kind, what string, names []string) {
		if len(names) > 0 {
			t.event(r.ID, "", "node."+kind, "%s: %s: %s, so %s", r.Name, hostlist.Fold(names), stalled, what)
		}
	}
	tell("restart", "it is restarted", restarted)
	tell("reinstalling", "it gets a new disk", replaced)
	tell("stalled", "vcn gives up; vcnctl node console shows what it said last", givenUp)
	t.touchAll(r.ID)
}

// forgetBoot is for a cluster whose nodes do not run any more.
func (r *Reservation) forgetBoot() {
	r.WorkersWait, r.StallAt = false, time.Time{}
	for i := range r.Nodes {
		r.Nodes[i].Stalls = 0
	}
}
