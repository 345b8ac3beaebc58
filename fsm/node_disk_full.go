package fsm

import (
	"slices"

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
		// Owners are told of a reservation's events. Workers fill up together, so the first stands for all.
		kind := "reservation.disk_full"
		if i > 0 && slices.ContainsFunc(r.Nodes[1:], func(w model.Node) bool { return w.Full != "" && w.Name != n.Name }) {
			kind = "node.disk_full"
		}
		if n.Full, e.dirty = o.Full, true; n.Full != "" {
			t.event(r.ID, n.Host, kind, "%s of %s: %s", n.Name, r.Name, n.Full)
		} else {
			t.event(r.ID, n.Host, kind+".cleared", "%s of %s: its disks have room again", n.Name, r.Name)
		}
	}
}
