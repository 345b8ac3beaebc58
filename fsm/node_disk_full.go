package fsm

import (
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// updateDiskWarnings takes over what hosts report of nearly full disks, and writes an event for each change.
// A node keeps its warning while nobody measures it: a node that is off has the same disks.
func (e *edit) updateDiskWarnings() {
	t, r := e.t, e.r
	for i := range r.Nodes {
		if e.unaffected(i) {
			continue
		}
		n := &r.Nodes[i]
		o, ok := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
		if !ok || o.Generation != n.Generation || !o.Measured || o.Full == n.Full {
			continue
		}
		othersFull := i > 0 && slices.ContainsFunc(r.Nodes[1:], func(w model.Node) bool { return w.Full != "" && w.Name != n.Name })
		n.Full, e.dirty = o.Full, true
		t.emit(r.ID, n.Host, event.NodeDiskFull{Cluster: r.Name, Node: n.Name, Report: api.Stored(n.Full), OthersFull: othersFull})
	}
}
