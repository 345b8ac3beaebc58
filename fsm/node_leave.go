package fsm

import (
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A worker leaves its cluster in four stages:
//
//	draining   the scheduler gives it no more jobs (AssignmentFor: Drain)
//	off        it shuts down: see node_shutdown.go
//	stopping   LeftIndex: it is in no assignment any more; its host is waited for, or fenced (node_cmd_fence.go)
//	gone       its volume is in none either; its storage host is waited for
//
// While others join its group it goes on as before, unless its deadline is over: they
// take its place, so that there is always one for a job.
//
// The first stage fails closed: only the frontend's own word that no job runs
// on the worker ends it, or, after the deadline, its word that jobs do run. A
// running worker whose jobs are not known is never stopped, but an extra one at its promised end.
// A worker that is powered off has no jobs, so nobody is asked about it.

func (e *edit) advanceLeaves() {
	t, r := e.t, e.r
	for i := 0; i < len(r.Nodes); i++ {
		n := &r.Nodes[i]
		if !n.Leaving || !r.Running() && !n.Extra() {
			continue
		}
		switch {
		case n.LeftIndex == 0 && n.Power.OffCause() == model.OffDrained:
			e.depart(i, event.StopReason{Cause: event.StopShutDown})
		case n.LeftIndex == 0 && r.Relieved(n):
			if n.LeaveIndex == 0 {
				e.change(n).DrainFrom(t.index)
			}
			if why := e.drained(n); !why.IsZero() {
				e.depart(i, why)
			}
		case n.LeftIndex == 0: // it is given jobs: what was said of them before counts no more
			e.dirty = e.dirty || n.LeaveIndex != 0
			n.DrainFrom(0)
		case n.State != model.NodeGone:
			if !t.holds(n.Host, model.KindNode, nodeID(r.ID, n.Name), n.LeftIndex) {
				e.nodeGone(n)
				if t.has(leaveWithoutReport) {
					i-- // no report follows if the host of its disk is forgotten
				}
			} else {
				e.fence(n)
			}
		case !t.holdsDisk(n.Location(), n.Volume, n.LeftIndex):
			e.left(i)
			i--
		}
	}
}

// depart takes a drained worker out of the assignments, once it has shut down.
func (e *edit) depart(i int, why event.StopReason) {
	if !e.retire(i, why) {
		return
	}
	n := &e.r.Nodes[i]
	e.change(n).Remove(e.t.index)
	e.t.reconfigure(e.r.Nodes) // the others forget it
	e.t.touchAll(e.r.ID)
	e.t.emit(e.r.ID, n.Host, event.NodeLeaves{Cluster: e.r.Name, Node: n.Name, Reason: why})
	e.fence(n)
}

// drained returns why a worker that is being drained may be stopped now. While it may not, the
// result is zero, and the worker's message says what it waits for.
func (e *edit) drained(n *model.Node) event.StopReason {
	if e.stoppedWithScratch(n) {
		return event.StopReason{}
	}
	if n.Power.Off && e.t.has(stopEndsDrain) {
		return e.poweredOff(n)
	}
	idle, busy, why := e.t.jobs(e.r, n)
	switch {
	case idle && why != "" && e.protectsScratch(n) && e.t.has(scratchHandover):
		why = "it keeps its disk, because other nodes cannot take its files of /scratch. Delete files there or add nodes; " +
			"or ask again with --allow-data-loss " + e.r.Name
	case idle: // why may name data that is lost with the worker
		return event.StopReason{Cause: event.StopIdle, Status: api.Stored(why)}
	case n.Extra() && !n.Until.After(e.t.now):
		return event.StopReason{Cause: event.StopBookingOver}
	case n.State == model.NodeStopped && e.r.Nodes[0].State == model.NodeStopped && e.t.has(stoppedWorkersLeave):
		return event.StopReason{Cause: event.StopClusterStopped} // the frontend cannot answer, and no job is left to lose
	case e.r.Halted():
		return event.StopReason{}
	case busy && n.LeaveDue:
		return event.StopReason{Cause: event.StopDeadline, Status: api.Stored(why)}
	case n.LeaveDue:
		why += "; it is not stopped until that is known"
	}
	e.setNode(n, model.NodeDraining, why)
	return event.StopReason{}
}

// protectsScratch reports whether a worker that is drained must not lose its files of /scratch. A deadline needs the
// owner's consent, and an extra worker has a promised end.
func (e *edit) protectsScratch(n *model.Node) bool {
	losesDisk := n.Leaving || n.Renewal != nil
	mayLoseFiles := n.DiscardsDisk || n.LeaveDue || n.Extra()
	return losesDisk && !mayLoseFiles && e.r.KeepsScratch(n) && e.r.HasRunOnDisk(n)
}

// stoppedWithScratch reports whether a worker keeps its disk for now, because its owner has stopped it before it had
// handed over its files of /scratch.
func (e *edit) stoppedWithScratch(n *model.Node) bool {
	return n.Power.OffCause() == model.OffByOwner && e.protectsScratch(n) && e.t.has(scratchHandover)
}

// poweredOff is drained for a worker that was told to stop.
func (e *edit) poweredOff(n *model.Node) event.StopReason {
	why := event.StopReason{LosesScratch: e.r.KeepsScratch(n)}
	switch {
	case n.State == model.NodeStopped:
		why.Cause = event.StopStopped
	case !e.t.alive(n.Host):
		why.Cause = event.StopHostLost
	default:
		return event.StopReason{}
	}
	return why
}

// jobs is what the frontend says of the jobs on a worker; neither if unknown.
func (t *tx) jobs(r *model.Reservation, n *model.Node) (idle, busy bool, why string) {
	front := &r.Nodes[0]
	if front.State != model.NodeReady {
		return false, false, "whether jobs run on it is not known: the frontend is " + front.State
	}
	if rep, ok := first[reportRow](t.reader, tabReports, "id", key(front.Host)); !ok || rep.Applied < n.LeaveIndex {
		return false, false, "asking the frontend whether jobs run on it" // what it said before was of another time
	}
	o, ok := t.object(front.Host, model.KindDrain, nodeID(r.ID, n.Name))
	switch {
	case ok && o.State == model.ObjReady:
		return true, false, o.Message
	case ok && o.State == model.ObjWorking:
		return false, true, "it is in use: " + o.Message
	case ok:
		return false, false, "whether jobs run on it is not known: " + o.Message
	}
	return false, false, "asking the frontend whether jobs run on it"
}

// holds is true until the host has said, in a report that had seen the index,
// that it holds the object no more.
func (t *tx) holds(host, kind, id string, index uint64) bool {
	if _, has := t.object(host, kind, id); has {
		return true
	}
	rep, ok := first[reportRow](t.reader, tabReports, "id", key(host))
	return (!ok || rep.Applied < index) && !t.forgotten(host)
}

func (e *edit) nodeGone(n *model.Node) {
	t := e.t
	t.deleteDisk(n.Volume, api.CauseEnded)
	n.Remove(t.index)
	t.touchDisk(n.Location())
	e.setNode(n, model.NodeGone, "")
}

// left takes the node out of the reservation with all that was held for it.
func (e *edit) left(i int) {
	t, r := e.t, e.r
	n := r.Nodes[i]
	t.touchAll(r.ID) // also the host that is about to be free of it
	t.unlease(r.ID, n.Name)
	r.Nodes = slices.Delete(r.Nodes, i, i+1)
	t.rehold(r)
	e.dirty = true
	t.emit(r.ID, n.Host, event.NodeLeft{Cluster: r.Name, Node: n.Name, Autoscaled: n.Extra()})
	if !n.Extra() && !slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Leaving && !n.Extra() }) {
		t.emit(r.ID, "", event.ClusterShrunk{Cluster: r.Name, Nodes: len(r.Nodes)})
	}
}

// setNode moves a node to a state that was found out here.
func (e *edit) setNode(n *model.Node, state, message string) {
	e.updateNodeState(slices.IndexFunc(e.r.Nodes, func(o model.Node) bool { return o.Name == n.Name }),
		func(*model.Reservation, *model.Node) (string, string) { return state, message })
}

// completeJoins notes workers that have become ready for the first time.
func (e *edit) completeJoins() {
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		if n.Joining && n.State == model.NodeReady {
			e.change(n).SetJoining(false)
			e.t.touch(e.r.Nodes[0].Host) // which may now drain those that it relieves
			if (e.r.State == api.StateActive || e.r.State == api.StateReady) && !n.Extra() {
				e.t.emit(e.r.ID, n.Host, event.NodeJoined{Cluster: e.r.Name, Node: n.Name})
			}
		}
	}
}
