package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A frontend that runs gets other cores and memory when it is next started. Until then it books the larger of both sizes:
//
//	NextSize     a change has booked it. The node's own size is still the one that runs, and that a migration copies
//	started      any transition that starts the guest anew gives the node that size, and its host a new seed
//	FormerSize   the old guest may not be off yet, so its room stays booked until the host reports on the new one
//
// A start therefore needs no admission. A frontend that is off gets its size at once.

// planSize takes over the size that a change has for a running node.
func planSize(n *model.Node, next model.GuestSize) error {
	if next != (model.GuestSize{}) && n.Role != api.RoleFrontend {
		return invalid("node %s is no frontend: it cannot get another size while it runs", n.Name)
	}
	n.PlanSize(next)
	return checkNodeSize(n.Restarted())
}

// advanceResize resizes a frontend that is off, and gives back the room that its old guest had.
func (e *edit) advanceResize() {
	n := &e.r.Nodes[0]
	if n.State == model.NodeStopped && n.AwaitsResize() {
		e.change(n).TakeNextSize()
	}
	oldGuestIsOff := n.State == model.NodeStopped || n.State == model.NodeBooting || n.State == model.NodeReady
	if oldGuestIsOff && n.FormerSize != (model.GuestSize{}) {
		e.change(n).ForgetFormerSize()
		e.t.rehold(e.r)
	}
}

// noteResize tells owner and hosts that a frontend has got its next size. The configuration of each node may depend on it.
func (t *tx) noteResize(was, r *model.Reservation) {
	if len(was.Nodes) == 0 || len(r.Nodes) == 0 {
		return
	}
	old, n := &was.Nodes[0], &r.Nodes[0]
	if n.Resizes > old.Resizes {
		t.touchAll(r.ID)
		t.emit(r.ID, n.Host, event.NodeResized{Cluster: r.Name, Node: n.Name, From: eventNodeSize(old.Size()), To: eventNodeSize(n.Size())})
	}
}
