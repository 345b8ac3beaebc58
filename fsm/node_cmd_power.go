package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// NodePower restarts, stops or starts nodes of a cluster that runs: all that are named,
// or none. Their disks and hosts stay. A node that is stopped stays so until it is
// started, or its cluster is parked or installed anew.
type NodePower struct {
	ID string
	model.Requested
	Nodes  []string
	Action string // api.PowerRestart, …
	Now    bool   // without asking its guest
	By     string
}

var _ = register[NodePower](TypeNodePower)

// done names the action in the status of a node. It is empty for an unknown action.
func (c NodePower) done() string {
	switch {
	case c.Action == api.PowerStart:
		return by("started", c.By)
	case c.Action == api.PowerStop && c.Now:
		return by("cut off", c.By)
	case c.Action == api.PowerStop:
		return by("stopped", c.By)
	case c.Action == api.PowerRestart && c.Now:
		return by("cut off and restarted", c.By)
	case c.Action == api.PowerRestart:
		return by("restarted", c.By)
	}
	return ""
}

func (c NodePower) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if t.result, err = t.repeated(old.Project, c.Requested); t.result != nil || err != nil {
		return err
	}
	if c.done() == "" || len(c.Nodes) == 0 || len(c.Nodes) > model.NodesMax {
		return invalid("action %q on %d nodes", c.Action, len(c.Nodes))
	}
	r := clone(old)
	have := make(map[string]*model.Node, len(r.Nodes))
	for i := range r.Nodes {
		have[r.Nodes[i].Name] = &r.Nodes[i]
	}
	var changed []*model.Node
	for _, name := range c.Nodes {
		n := have[name]
		if n == nil {
			return invalid("node %q is not of reservation %s, or is named twice", name, r.ID)
		}
		delete(have, name)
		if why := powerRefused(t.ruleSet, r, n, c.Action); why != "" {
			return fmt.Errorf("%s: %w", why, ErrState)
		}
		stopped := n.Power.Off
		if c.Action == api.PowerStop && t.has(ownerStopWins) {
			n.YieldShutdown()
		}
		if n.Command(c.Action, c.Now, c.done(), t.index, t.now) {
			t.touch(n.Host)
			changed = append(changed, n)
		}
		if stopped {
			t.evictLate(r, n)
		}
	}
	t.remember(r.Project, c.Requested, r.ID)
	if len(changed) > 0 {
		c.tell(t, r, changed)
		t.save(r)
		t.settle(r.ID)
	}
	t.result, err = t.reservation(r.ID)
	return err
}

// PowerRefused says why an action is not possible on a node in its present state. It is
// empty if the action is possible.
func (v *View) PowerRefused(r *model.Reservation, n *model.Node, action string) string {
	return powerRefused(v.rules(), r, n, action)
}

func powerRefused(rules ruleSet, r *model.Reservation, n *model.Node, action string) string {
	next := model.OpRestart
	if action == api.PowerStop {
		next = model.OpStop
	}
	switch by := n.RefusedBy(next); {
	case !r.Running():
		return fmt.Sprintf("%s is %s: its nodes do not run", r.Name, r.State)
	case r.Halted() && next != model.OpStop:
		return haltMessage + ": the nodes of " + r.Name + " cannot start before that is over"
	case by == model.OpLeave, n.LeftIndex != 0, n.Leaving && !rules.has(stopEndsDrain):
		return busyWith(r, n, model.OpLeave)
	case n.Loan != "" && next != model.OpStop:
		return n.Name + " waits for room, because it has lent its own to the frontend"
	case next == model.OpStop && r.State == api.StateProvisioning:
		return fmt.Sprintf("%s is provisioning: its nodes can be stopped when all are ready", r.Name)
	case by == model.OpNone:
		return ""
	case next == model.OpStop:
		return busyWith(r, n, by) + ": it can be stopped when it is ready"
	default:
		return busyWith(r, n, by) + ": to end that, stop it"
	}
}

// tell records one event for all of them.
func (c NodePower) tell(t *tx, r *model.Reservation, nodes []*model.Node) {
	host, names := nodes[0].Host, make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
		if n.Host != host {
			host = ""
		}
	}
	t.emit(r.ID, host, event.NodesPowered{Cluster: r.Name, Nodes: nodeSet(names), Action: c.Action, Forced: c.Now, By: actorOf(c.By)})
}
