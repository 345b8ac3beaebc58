package fsm

import (
	"slices"
	"time"

	"vcn/api"
)

// A change of a running cluster is decided in one log entry, and reaches each node later:
//
//	reconfigure   the entry gives the nodes that it concerns a Lag, with its index
//	following     a Lag ends when the node's host has seen that index, and reports the node as
//	              ready and with nothing left to update
//
// A host may also report an update that no entry has announced, for example after a migration.
// A node of an imported image takes a change only when it starts. Its host reports it as deferred while its
// seed is old or, after a migration, not known. That counts only after an entry has announced a change.
// A Lag that is not over at its Due time lasts: the reservation is degraded until it ends.

// Lag says how far a node is behind its cluster. It is zero if the node has the latest change.
type Lag struct {
	State string `json:",omitempty"` // api.ConfigUpdating, api.ConfigFailed or api.ConfigDeferred
	Why   string `json:",omitempty"`
	// Index is the Raft index of the latest change, until the node's host has seen it.
	Index uint64 `json:",omitempty"`
	// Due is when the lag begins to last. It is zero once it does, and while the node cannot be reached.
	Due   time.Time `json:",omitzero"`
	Lasts bool      `json:",omitempty"`
}

// reconfigure notes that nodes lack what this entry changes. The caller touches their hosts.
func (t *tx) reconfigure(nodes []Node) {
	if t.rules < formatThirdRelease {
		return
	}
	for i := range nodes {
		l := &nodes[i].Lag
		if l.State != api.ConfigFailed {
			l.Due = time.Time{} // a node that takes one change after another is not stuck
		}
		l.State, l.Index = api.ConfigUpdating, t.index
	}
}

// changedFor returns the nodes of r whose configuration differs from the one that they had in old.
// Nodes that join start with the new one.
func changedFor(old, r *Reservation) []Node {
	switch {
	case old.Name != r.Name, len(old.Nodes) != len(r.Nodes), !slices.EqualFunc(old.Users, r.Users, sameUser):
		return r.Nodes[:len(old.Nodes)]
	case !slices.EqualFunc(old.Nodes, r.Nodes, func(a, b Node) bool { return a.Limits == b.Limits }),
		(old.Spec.Elastic() || r.Spec.Elastic()) && !slices.Equal(old.Spec.Workers, r.Spec.Workers):
		return r.Nodes
	case !old.End.Equal(r.End), !slices.Equal(old.Spec.Expose, r.Spec.Expose), old.Spec.HomeQuota != r.Spec.HomeQuota:
		return r.Nodes[:1]
	}
	return nil
}

func sameUser(a, b User) bool {
	return a.Name == b.Name && a.Admin == b.Admin && a.Gone == b.Gone && slices.Equal(a.Keys, b.Keys)
}

// following brings the lag of each node up to its host's report.
func (e *edit) following() {
	if e.t.rules < formatThirdRelease {
		return
	}
	for i := range e.r.Nodes {
		if e.apart(i) {
			continue
		}
		n := &e.r.Nodes[i]
		if l := e.t.lag(e.r, n); l != n.Lag {
			n.Lag, e.dirty = l, true
		}
	}
}

func (t *tx) lag(r *Reservation, n *Node) Lag {
	l := n.Lag
	if l.Index != 0 {
		if rep, ok := first[reportRow](t.reader, tabReports, "id", key(n.Host)); ok && rep.Applied >= l.Index {
			l.Index = 0
		}
	}
	o, ok := t.object(n.Host, KindNode, nodeID(r.ID, n.Name))
	why := t.unreachable(n, ok && o.Generation == n.Generation && o.State == ObjReady)
	patience := UpdateMax
	switch {
	case n.LeftIndex != 0, why != "" && l.State == "":
		return Lag{}
	case why != "":
		return Lag{State: api.ConfigDeferred, Why: clip(why), Index: l.Index}
	case l.Index != 0:
		l.State, l.Why = api.ConfigUpdating, "its host has not seen the change yet"
	case o.Config == "", o.Config == api.ConfigDeferred && l.State == "":
		return Lag{}
	case o.Config == api.ConfigDeferred:
		return Lag{State: api.ConfigDeferred, Why: "its image is imported, so it has to be restarted (vcnctl node restart)"}
	case o.Config == api.ConfigFailed:
		l.State, l.Why, patience = api.ConfigFailed, o.Message, UpdateFailsMax
	default:
		l.State, l.Why = api.ConfigUpdating, o.Message
	}
	if due := t.now.Add(patience); !l.Lasts && (l.Due.IsZero() || due.Before(l.Due)) {
		l.Due = due
	}
	return l
}

// unreachable says why a node cannot take a change now. It is empty if it can. ready is what the
// node's host has reported.
func (t *tx) unreachable(n *Node, ready bool) string {
	if why := t.lost(n); why != "" {
		return why
	}
	switch {
	case n.Power.Off:
		return "it was " + n.Power.Last
	case n.Migration != nil:
		return "it moves to another host"
	case !ready:
		return "it is not ready"
	}
	return ""
}

// overdue marks the lags that last from now on.
func (t *tx) overdue(r *Reservation) {
	before := lasting(r)
	for i := range r.Nodes {
		if l := &r.Nodes[i].Lag; !l.Due.IsZero() && !l.Due.After(t.now) {
			l.Due, l.Lasts = time.Time{}, true
		}
	}
	// The condition has an event only when it begins, and it may have begun for another reason.
	degraded := slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type == condDegraded })
	if now := lasting(r); degraded && len(before) == 0 && len(now) > 0 {
		t.event(r.ID, "", "reservation."+condDegraded, "%s: %s", r.Name, clip(fewOf(now)))
	}
}

// lasting returns a text for each node whose lag lasts.
func lasting(r *Reservation) (texts []string) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Lag.Lasts {
			texts = append(texts, n.Name+" lacks the latest change: "+n.Lag.Why)
		}
	}
	return texts
}

// Config returns api.Node.Config of a node, with its reason. It is empty while the cluster does not run,
// and while hosts may be too old to report it.
func (v *View) Config(r *Reservation, n *Node) (state, why string) {
	switch {
	case !r.Running() || v.Format() < formatThirdRelease:
		return "", ""
	case n.Lag.State != "":
		return n.Lag.State, n.Lag.Why
	case n.Role == api.RoleFrontend && n.State == NodeReady:
		if why := v.storageBehind(r); why != "" {
			return api.ConfigUpdating, why
		}
	}
	return api.ConfigCurrent, ""
}
