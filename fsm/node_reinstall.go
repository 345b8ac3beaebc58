package fsm

import (
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A worker gets a new disk (NodeReinstall) in two stages, and keeps its name, addresses and
// host keys:
//
//	Renewal   it is drained and shuts down, as a worker that leaves; one that was stopped runs no job anyway
//	Renewed   it starts from a new volume under a new generation. The old one is removed, or is
//	          kept as a deleted volume (disk_replaced.go)
//
// The scheduler gives it no jobs before it is ready again.

func (e *edit) advanceRenewals() {
	e.handingOver()
	for i := 1; i < len(e.r.Nodes); i++ {
		n := &e.r.Nodes[i]
		switch {
		case e.stoppedWithScratch(n):
		case n.Renewal != nil && n.Power.Off:
			if n.State == model.NodeStopped || n.Power.OffCause() == model.OffDrained && !e.t.alive(n.Host) {
				e.renew(i, event.StopReason{Cause: event.StopStopped})
			}
		case n.Renewal != nil:
			if why := e.drained(n); !why.IsZero() && e.retire(i, why) {
				e.renew(i, why)
			}
		case n.Renewed && n.State == model.NodeReady:
			e.change(n).CancelMoves()
			e.t.touch(e.r.Nodes[0].Host) // whose scheduler gives it jobs again
			e.t.emit(e.r.ID, n.Host, event.NodeReinstalled{Cluster: e.r.Name, Node: n.Name, ForUpdates: e.r.Patching.Renews(n)})
			e.t.evictLate(e.r, n)
		}
	}
	e.dequeue()
	e.renewNextOutdated()
	e.updateRolloutProgress()
}

// dequeue begins with the workers whose turn has come. One that does not come back holds up the rest.
func (e *edit) dequeue() {
	if e.r.State == api.StateProvisioning {
		return
	}
	away := 0
	for i := 1; i < len(e.r.Nodes); i++ {
		if e.r.Nodes[i].Renews() {
			away++
		}
	}
	for i := 1; i < len(e.r.Nodes); i++ {
		n := &e.r.Nodes[i]
		q := n.Queued
		if q == nil || away >= q.AtOnce || ReinstallRefused(e.r, n) != "" {
			continue
		}
		away++
		e.drain(n, q.Volume(), q.Patience)
	}
}

// drain begins the renewal of a node whose turn has come.
func (e *edit) drain(n *model.Node, disk *model.Volume, patience time.Duration) {
	e.change(n).BeginRenewal(disk, e.t.index)
	if patience > 0 {
		n.SetDeadline(e.t.now.Add(patience), n.LeaveDue)
	}
	e.t.touch(e.r.Nodes[0].Host) // whose scheduler drains it
}

// renew gives a node the disk that it was to get.
func (e *edit) renew(i int, why event.StopReason) {
	t, n := e.t, &e.r.Nodes[i]
	t.swapDisk(e.r, e.change(n), *n.Renewal, true)
	t.touchAll(e.r.ID)
	t.emit(e.r.ID, n.Host, event.NodeReinstalling{Cluster: e.r.Name, Node: n.Name, Reason: why})
	e.updateNodeState(i, t.nodeState)
}

// swapDisk replaces a node's volume by one of which the id and the credentials are given, or else are
// derived. It is cloned from the latest edition of the old one's image, unless a rollout has another one.
func (t *tx) swapDisk(r *model.Reservation, n *model.Node, v model.Volume, start bool) {
	v.Reservation, v.Node, v.Recipe = r.ID, n.Name, t.LatestImage(r.Recipes[n.Appliance])
	if old, ok := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume)); ok {
		v.Recipe = t.recipeFor(r, n, old.Recipe)
		if v.ID == "" {
			v.Disk = t.nextDisk(old)
		}
		t.retireDisk(r, n, old)
	}
	n.TakeDisk(v.ID, start)
	v.Fit(n)
	t.put(tabVolumes, &v)
	t.keepImage(v.Recipe)
}

// ReinstallRefused says why a node cannot get a new disk in its present state. It is empty if
// it can.
func ReinstallRefused(r *model.Reservation, n *model.Node) string {
	by := n.RefusedBy(model.OpReinstall)
	switch {
	case r.State != api.StateReady && r.State != api.StateActive:
		return r.Name + " is " + string(r.State) + ": its nodes can get new disks only while it runs"
	case n.Role != api.RoleWorker:
		return frontendRefused(r, n)
	case by == model.OpNewDisk:
		return busyWith(r, n, by) + " already"
	}
	return busyWith(r, n, by)
}
