package fsm

import "vcn/fsm/model"

// States of a node that people restart or stop (NodePower):
//
//	asked       Index: their host has not seen it; what it says of them is of before
//	under way   its objects say how far it is, as for any node
//	stopped     Off: not ready, and the reservation is degraded and says by whom
//
// A node that was ready and restarts counts as lost only after BackBy.

// powerState returns the state of a node that people restart or stop. ok is false if its
// state follows from its host's report, as for any other node.
func (t *tx) powerState(r *model.Reservation, n *model.Node) (state, message string, ok bool) {
	p := &n.Power
	if !p.Off && p.Index == 0 {
		return "", "", false
	}
	rep, reported := first[reportRow](t.reader, tabReports, "id", key(n.Host))
	unseen := p.Index != 0 && (!reported || rep.Applied < p.Index)
	o, has := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
	off := !has || o.State == model.ObjOff
	switch {
	case unseen && !p.Off && off:
		return model.NodeStarting, p.Last, true
	case unseen:
		return model.NodeStopping, p.Last, true
	case !p.Off:
		return "", "", false
	case off:
		return model.NodeStopped, p.Last, true
	case o.State == model.ObjFailed:
		return model.NodeStopping, p.Last + ", and that fails: " + o.Message, true
	}
	return model.NodeStopping, p.Last, true
}

// confirmPowerCommands records which hosts have seen the latest power command, and which nodes are
// back.
func (e *edit) confirmPowerCommands() {
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		if n.Power.Index != 0 {
			if rep, ok := first[reportRow](e.t.reader, tabReports, "id", key(n.Host)); ok && rep.Applied >= n.Power.Index {
				e.change(n).PowerSeen()
			}
		}
		if !n.Power.BackBy.IsZero() && n.Power.Index == 0 && n.State == model.NodeReady {
			e.change(n).EndRestart()
		}
	}
}
