package fsm

import (
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// nodeEventsMax is the size up to which a cluster has an event for each step of each node. Those of a larger one
// would push all others out of the log. Its phases tell how it comes up, and nodes that take the same other step
// together share an event.
const nodeEventsMax = 32

// nodeStep is a change of state, with the nodes that have made it.
type nodeStep struct {
	from, to, message string
	host              string // empty if the nodes are on several
	nodes             []string
}

// wayUp has the states of a node in the order in which it passes them.
var wayUp = []string{model.NodeWaiting, model.NodeVolume, model.NodeStarting, model.NodeBooting, model.NodeReady}

// tellStep tells that a node gets another state.
func (e *edit) tellStep(n *model.Node, state, message string) {
	if len(e.r.Nodes) <= nodeEventsMax || n.Role == api.RoleFrontend || !e.t.has(groupedNodeEvents) {
		e.writeStepEvent(nodeStep{n.State, state, message, n.Host, []string{n.Name}})
		return
	}
	from := slices.Index(wayUp, n.State)
	if up := from >= 0 && slices.Index(wayUp, state) > from; up && e.r.State == api.StateProvisioning || state != model.NodeLost && e.r.State == api.StateEnding {
		return
	}
	i := slices.IndexFunc(e.steps, func(s nodeStep) bool { return s.from == n.State && s.to == state && s.message == message })
	if i < 0 {
		i, e.steps = len(e.steps), append(e.steps, nodeStep{from: n.State, to: state, message: message, host: n.Host})
	}
	s := &e.steps[i]
	if s.nodes = append(s.nodes, n.Name); s.host != n.Host {
		s.host = ""
	}
}

func (e *edit) writeStepEvent(s nodeStep) {
	e.t.emit(e.r.ID, s.host, event.NodeStateChanged{Nodes: nodeSet(s.nodes), Host: e.t.hostName(s.host), From: s.from, To: s.to, Status: api.Stored(s.message)})
}

// tellRepair writes an event if a host reports a new repair of a node. Either report may be nil.
func (t *tx) tellRepair(old, now *objectRow) {
	if now == nil || now.Repair == "" {
		return
	}
	if old == nil || old.Repair != now.Repair {
		t.emit(now.Reservation, now.Host, event.NodeRepaired{Node: now.Node, Host: t.hostName(now.Host), Report: api.Stored(now.Repair)})
	}
}

// tellCutOff writes an event if a host reports that it has cut off a node once more. Either report may be nil.
func (t *tx) tellCutOff(old, now *objectRow) {
	if now == nil || now.CutOff == "" {
		return
	}
	if old == nil || old.CutOff != now.CutOff {
		t.emit(now.Reservation, now.Host, event.NodeCutOff{Node: now.Node, Host: t.hostName(now.Host), Report: api.Stored(now.CutOff)})
	}
}

// tellPause writes an event if a host reports a further pause of a node. Either report may be nil.
func (t *tx) tellPause(old, now *objectRow) {
	if now == nil || now.Pause == "" {
		return
	}
	if old == nil || old.Pause != now.Pause {
		t.emit(now.Reservation, now.Host, event.NodeMigrationPaused{Node: now.Node, Host: t.hostName(now.Host), Report: api.Stored(now.Pause)})
	}
}

// nodeSet returns the names of nodes as an argument of an event.
func nodeSet(names []string) event.NodeSet {
	return event.NodeSet{Names: clip(hostlist.Fold(names)), Count: len(names)}
}

// nodeList names nodes in a notice for the users of a cluster.
func nodeList(names []string) string {
	if len(names) <= 4 {
		return fewOf(names)
	}
	return clip(hostlist.Fold(names))
}

// busyWith words the operation of a node that refuses another one. It is empty for none.
func busyWith(r *model.Reservation, n *model.Node, op model.OpKind) string {
	if op == model.OpNone {
		return ""
	}
	return n.Name + " is " + doing(op, r.Name)
}

func doing(op model.OpKind, cluster string) string {
	switch op {
	case model.OpLeave:
		return "leaving " + cluster
	case model.OpJoin:
		return "joining " + cluster
	case model.OpHandover:
		return "handing over to its new disk"
	case model.OpReinstall, model.OpRollout, model.OpNewDisk:
		return "getting a new disk"
	case model.OpMigrate, model.OpEvict:
		return "moving to another host"
	case model.OpStop:
		return "stopped"
	}
	return "busy: " + op.String()
}
