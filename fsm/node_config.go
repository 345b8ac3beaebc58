package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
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

// reconfigure notes that nodes lack what this entry changes. The caller touches their hosts.
func (t *tx) reconfigure(nodes []model.Node) {
	if !t.has(configTracking) {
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
func changedFor(old, r *model.Reservation) []model.Node {
	switch {
	case old.Name != r.Name, len(old.Nodes) != len(r.Nodes), !slices.EqualFunc(old.Users, r.Users, model.SameUser):
		return r.Nodes[:len(old.Nodes)]
	case !slices.EqualFunc(old.Nodes, r.Nodes, func(a, b model.Node) bool { return a.Limits == b.Limits }),
		(old.Spec.Elastic() || r.Spec.Elastic()) && !slices.Equal(old.Spec.Workers, r.Spec.Workers):
		return r.Nodes
	case !old.End.Equal(r.End), !slices.Equal(old.Spec.Expose, r.Spec.Expose), old.Spec.HomeQuota != r.Spec.HomeQuota,
		!slices.Equal(old.Spec.KeepPaths, r.Spec.KeepPaths):
		return r.Nodes[:1]
	}
	return nil
}

// updateConfigLag brings the lag of each node up to its host's report.
func (e *edit) updateConfigLag() {
	if !e.t.has(configTracking) {
		return
	}
	for i := range e.r.Nodes {
		if e.unaffected(i) {
			continue
		}
		n := &e.r.Nodes[i]
		if l := e.t.lag(e.r, n); l != n.Lag {
			n.Lag, e.dirty = l, true
		}
	}
}

func (t *tx) lag(r *model.Reservation, n *model.Node) model.Lag {
	l := n.Lag
	if l.Index != 0 {
		if rep, ok := first[reportRow](t.reader, tabReports, "id", key(n.Host)); ok && rep.Applied >= l.Index {
			l.Index = 0
		}
	}
	o, ok := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
	why := t.unreachable(n, ok && o.Generation == n.Generation && o.State == model.ObjReady)
	patience := model.UpdateMax
	switch {
	case n.LeftIndex != 0, why != "" && l.State == "":
		return model.Lag{}
	case why != "":
		return model.Lag{State: api.ConfigDeferred, Why: clip(why), Index: l.Index}
	case l.Index != 0:
		l.State, l.Why = api.ConfigUpdating, "its host has not seen the change yet"
	case o.Config == "", o.Config == api.ConfigDeferred && l.State == "":
		return model.Lag{}
	case o.Config == api.ConfigDeferred:
		return model.Lag{State: api.ConfigDeferred, Why: "its image is imported, so it has to be restarted (vcnctl node restart)"}
	case o.Config == api.ConfigFailed:
		l.State, l.Why, patience = api.ConfigFailed, o.Message, model.UpdateFailsMax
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
func (t *tx) unreachable(n *model.Node, ready bool) string {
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
func (t *tx) overdue(r *model.Reservation) {
	before := lasting(r)
	for i := range r.Nodes {
		if l := &r.Nodes[i].Lag; !l.Due.IsZero() && !l.Due.After(t.now) {
			l.Due, l.Lasts = time.Time{}, true
		}
	}
	// The condition has an event only when it begins, and it may have begun for another reason.
	degraded := slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type == model.CondDegraded })
	if now := lasting(r); degraded && len(before) == 0 && len(now) > 0 {
		t.emit(r.ID, "", event.ClusterConditionSet{Cluster: r.Name, Condition: event.ClusterDegraded, Status: api.Stored(clip(fewOf(now)))})
	}
}

// lasting returns a text for each node whose lag lasts.
func lasting(r *model.Reservation) (texts []string) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Lag.Lasts {
			texts = append(texts, n.Name+" lacks the latest change: "+n.Lag.Why)
		}
	}
	return texts
}

// Config returns api.Node.Config of a node, with its reason. It is empty while the cluster does not run.
func (v *View) Config(r *model.Reservation, n *model.Node) (state, why string) {
	switch {
	case !r.Running():
		return "", ""
	case n.Lag.State != "":
		return n.Lag.State, n.Lag.Why
	case n.Role == api.RoleFrontend && n.State == model.NodeReady:
		if why := v.storageBehind(r); why != "" {
			return api.ConfigUpdating, why
		}
	}
	return api.ConfigCurrent, ""
}
