package fsm

import (
	"fmt"

	"vcn/fsm/model"
)

// A worker that leaves, or gets a new disk, shuts down before it loses its place or its disk. Its
// jobs then get their signal, and the scheduler hears of it while it still knows the worker.

// retire shuts down a worker that is drained. It returns true once nothing is left to wait for: the
// worker does not run, or its host cannot be asked.
func (e *edit) retire(i int, why string) bool {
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
	e.shutDown(i, model.OffDrained, fmt.Sprintf("%s of %s shuts down: %s", n.Name, e.r.Name, why))
	return false
}

// shutDown powers a node off for its operation, with the text of an event.
func (e *edit) shutDown(i int, cause model.OffCause, text string) {
	e.change(&e.r.Nodes[i]).ShutDown(cause, e.t.index)
	e.tellShutDown(i, text)
}

// tellShutDown tells a node's host and its owner that it is to be off.
func (e *edit) tellShutDown(i int, text string) {
	n := &e.r.Nodes[i]
	e.t.touch(n.Host)
	e.t.event(e.r.ID, n.Host, "node.stop", "%s", text)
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
