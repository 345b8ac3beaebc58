package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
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

var stalled = "its boot has made no progress for " + api.FormatDuration(model.StallAfter)

// trackBoot lets workers start after their frontend, and keeps the time at which the boot stalls.
func (e *edit) trackBoot() {
	t, r := e.t, e.r
	if !t.has(orderedBoot) {
		return
	}
	started := r.Nodes[0].State == model.NodeBooting || r.Nodes[0].State == model.NodeReady
	if wait := r.Rebuilding || r.State == api.StateProvisioning && !started; wait != r.WorkersWait {
		r.WorkersWait, e.dirty = wait, true
		t.touchAll(r.ID)
	}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.State == model.NodeReady && n.Stalls > 0 {
			e.change(n).SetStalls(0)
		}
	}
	at := r.StallAt
	switch {
	case !started || len(stallSuspects(r)) == 0:
		at = time.Time{}
	case e.progress || at.IsZero():
		at = t.now.Add(model.StallAfter)
	}
	if !at.Equal(r.StallAt) {
		r.StallAt, e.dirty = at, true
	}
}

// stallSuspects returns the nodes that have a stall if the boot stands still. Nobody can tell what the system of
// an imported image is doing. A frontend is not at fault while some workers are ready and it waits for others.
func stallSuspects(r *model.Reservation) (out []*model.Node) {
	if r.Spec.Image != "" {
		return nil
	}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.State != model.NodeBooting || n.DoesNotBoot() || !r.Awaits(n) {
			continue
		}
		if i > 0 || r.WorkersReady() || !slices.ContainsFunc(r.Nodes, func(o model.Node) bool { return o.State == model.NodeReady }) {
			out = append(out, n)
		}
	}
	return out
}

// unstall acts on a boot that has stood still for too long.
func (t *tx) unstall(r *model.Reservation) {
	if r.StallAt.IsZero() || r.StallAt.After(t.now) {
		return
	}
	r.StallAt = time.Time{}
	var restarted, replaced, givenUp []string
	for _, n := range stallSuspects(r) {
		unused := n.Role == api.RoleWorker && (r.ParkedAt.IsZero() || n.Renewed) && n.Queued == nil && n.Admits(model.OpRetryBoot)
		switch n.SetStalls(n.Stalls + 1); {
		case n.DoesNotBoot():
			givenUp = append(givenUp, n.Name)
		case n.Stalls > 1 && unused:
			renewed := n.Renewed
			if t.swapDisk(r, n, model.Volume{}, true); !renewed {
				n.EndNewDisk()
			}
			replaced = append(replaced, n.Name)
		default:
			n.Restart("restarted: "+stalled, t.index)
			restarted = append(restarted, n.Name)
		}
	}
	tell := func(remedy event.StallRemedy, names []string) {
		if len(names) > 0 {
			t.emit(r.ID, "", event.BootStalled{Cluster: r.Name, Nodes: nodeSet(names), For: model.StallAfter, Action: remedy})
		}
	}
	tell(event.StallRestart, restarted)
	tell(event.StallNewDisk, replaced)
	tell(event.StallGiveUp, givenUp)
	t.touchAll(r.ID)
}
