package fsm

import (
	"time"

	"vcn/api"
)

// A worker gets a new disk (NodeReinstall) in two stages, and keeps its name, addresses and
// host keys:
//
//	Renewal   it is drained and shuts down, as a worker that leaves; one that was stopped runs no job anyway
//	Renewed   its old volume is in no assignment any more, and it starts from a new one under
//	          a new generation
//
// The scheduler gives it no jobs before it is ready again.

// Renews is true of a worker in either stage.
func (n *Node) Renews() bool { return n.Renewal != nil || n.Renewed }

// drains is true of a worker that is stopped once no job runs on it.
func (n *Node) drains() bool {
	return n.Leaving || n.Renewal != nil || n.Evict && n.Role == api.RoleWorker && !n.Power.Off
}

// stay ends the way of a worker to a new disk, wherever it is.
func (n *Node) stay() {
	n.Evict, n.Cold = false, false
	n.Queued = nil
	if n.Renews() {
		n.Renewal, n.Renewed = nil, false
		n.LeaveBy, n.LeaveDue, n.LeaveIndex = time.Time{}, false, 0
	}
}

func (e *edit) renewing() {
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		switch {
		case n.Renewal != nil && n.Power.Off:
			if n.State == NodeStopped || n.Power.retires() && !e.t.alive(n.Host) {
				e.renew(i, "it is stopped")
			}
		case n.Renewal != nil:
			if why := e.drained(n); why != "" && e.retire(i, why) {
				e.renew(i, why)
			}
		case n.Renewed && n.State == NodeReady:
			n.stay()
			e.dirty = true
			e.t.touch(e.r.Nodes[0].Host) // whose scheduler gives it jobs again
			e.t.event(e.r.ID, n.Host, "node.reinstalled", "%s of %s is back, with a new disk", n.Name, e.r.Name)
		}
	}
	e.dequeue()
}

// dequeue begins with the workers whose turn has come. One that does not come back holds up the rest.
func (e *edit) dequeue() {
	if e.r.State == api.StateProvisioning {
		return
	}
	away := 0
	for i := range e.r.Nodes {
		if e.r.Nodes[i].Renews() {
			away++
		}
	}
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		q := n.Queued
		if q == nil || away >= q.AtOnce || n.Evict || ReinstallRefused(e.r, n) != "" {
			continue
		}
		away++
		n.Queued, n.Renewal, n.LeaveIndex = nil, &Volume{Disk: Disk{ID: q.ID, User: q.User, Secret: q.Secret}}, e.t.index
		if q.Patience > 0 {
			n.LeaveBy = e.t.now.Add(q.Patience)
		}
		e.dirty = true
		e.t.touch(e.r.Nodes[0].Host) // whose scheduler drains it
	}
}

// renew gives a worker the disk that it was to get.
func (e *edit) renew(i int, why string) {
	t, n := e.t, &e.r.Nodes[i]
	t.swapDisk(e.r, n, *n.Renewal)
	n.Power = Power{}
	t.touchAll(e.r.ID)
	t.event(e.r.ID, n.Host, "node.reinstalling", "%s of %s gets a new disk: %s", n.Name, e.r.Name, why)
	e.node(i, t.nodeState)
	e.dirty = true
}

// swapDisk replaces a worker's volume by one of which the id and the credentials are given. It is cloned
// from the latest edition of the old one's image. The reservation may name another recipe by now, for
// workers that join.
func (t *tx) swapDisk(r *Reservation, n *Node, v Volume) {
	v.Reservation, v.Node, v.Recipe = r.ID, n.Name, t.latest(r.Recipes[n.Appliance])
	if old, ok := first[Volume](t.reader, tabVolumes, "id", key(n.Volume)); ok {
		v.Recipe = t.recipeFor(r, n, old.Recipe)
		t.del(tabVolumes, old)
	}
	n.stay()
	n.Generation++
	v.fit(n)
	t.put(tabVolumes, &v)
	t.keepImage(v.Recipe)
	n.Volume, n.Renewed, n.Full = v.ID, true, ""
}

// ReinstallRefused says why a node cannot get a new disk in its present state. It is empty if
// it can.
func ReinstallRefused(r *Reservation, n *Node) string {
	switch {
	case n.Role != api.RoleWorker:
		return n.Name + " has the homes of all users on its disk: it cannot get a new one"
	case r.State != api.StateReady && r.State != api.StateActive:
		return r.Name + " is " + string(r.State) + ": its nodes can get new disks only while it runs"
	case n.Leaving:
		return n.Name + " is leaving " + r.Name
	case n.Joining:
		return n.Name + " is joining " + r.Name + ", with a new disk"
	case n.Renewed:
		return n.Name + " is getting a new disk already"
	case n.Evict:
		return n.Name + " is moving to another host"
	}
	return ""
}
