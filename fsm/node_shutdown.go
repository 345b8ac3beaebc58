package fsm

import (
	"vcn/api/event"
	"vcn/fsm/model"
)

// A worker that leaves, or gets a new disk, shuts down before it loses its place or its disk. Its
// jobs then get their signal, and the scheduler hears of it while it still knows the worker.

// retire shuts down a worker that is drained. It returns true once nothing is left to wait for: the
// worker does not run, or its host cannot be asked.
func (e *edit) retire(i int, why event.StopReason) bool {
	t, n := e.t, &e.r.Nodes[i]
	if !t.has(shutdownAfterDrain) || !t.alive(n.Host) {
		return true
	}
	if n.Power.Off {
		return n.State == model.NodeStopped
	}
	if o, ok := t.object(n.Host, model.KindNode, nodeID(e.r.ID, n.Name)); !ok || o.State != model.ObjReady && o.State != model.ObjBooting {
		return true
	}
	e.shutDown(i, model.OffDrained, event.NodeShutsDown{Cluster: e.r.Name, Node: n.Name, Reason: why})
	return false
}

// shutDown powers a node off for its operation, and records the event.
func (e *edit) shutDown(i int, cause model.OffCause, news event.Event) {
	e.change(&e.r.Nodes[i]).ShutDown(cause, e.t.index)
	e.tellShutDown(i, news)
}

// tellShutDown tells a node's host and its owner that it is to be off.
func (e *edit) tellShutDown(i int, news event.Event) {
	n := &e.r.Nodes[i]
	e.t.touch(n.Host)
	e.t.emit(e.r.ID, n.Host, news)
	e.updateNodeState(i, e.t.nodeState)
}

// restartKeptWorkers starts the workers again that were shut down, and are to stay as they are after all.
func (e *edit) restartKeptWorkers() {
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		unmoved := n.Power.OffCause() == model.OffEvicted && !n.Evict && e.t.has(restartAfterEviction)
		if (n.Power.OffCause() == model.OffDrained || unmoved) && !n.Leaving && n.Renewal == nil {
			e.change(n).Restart("started again: it stays", e.t.index)
			e.t.touch(n.Host)
			e.t.evictLate(e.r, n)
		}
	}
}
