package fsm

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A node leaves a drained host by live migration where it can:
//
//	begun     NodesMove: both hosts are booked, and the disks admit the new host beside the old one
//	copied    the new host fetches the memory while the node runs. In the end both copies are paused
//	switched  the new host has reported that: the node is its own now, with the next generation
//	resumed   the storage hosts have cut off the old host, as before any start elsewhere
//
// Until the switch a migration can be given up, and the old copy goes on. Only this state decides which
// copy runs. A node is drained and started anew instead if no host fits it, if it is not ready, or if
// a migration has failed (Cold).

// MovesLive reports whether a node migrates if its host is drained now.
func (r reader) MovesLive(n *model.Node) bool {
	switch {
	case n.Migration != nil:
		return true
	case n.Cold || n.IsTiedToHost():
		return false
	}
	return n.State == model.NodeReady && r.hasFittingHost(n)
}

// AwaitsDestination reports whether a node is to migrate, and has no new host yet.
func (r reader) AwaitsDestination(n *model.Node) bool {
	return n.Evict && n.Migration == nil && n.Admits(model.OpMigrate) && r.MovesLive(n)
}

// WhyNotLive names the node's hardware, or a host that does not fit it, if that keeps the node from migrating.
func (v *View) WhyNotLive(n *model.Node) string {
	here, err := v.host(n.Host)
	switch {
	case err != nil:
		return ""
	case n.Devices != "":
		return "a node with devices cannot migrate"
	case n.Shares != "":
		return "a node with shares cannot migrate"
	case here.Paravirtual():
		return "a paravirtual machine cannot migrate"
	case n.Dedicated:
		return "a node with dedicated cores cannot migrate"
	case v.hasFittingHost(n):
		return ""
	}
	for h := range v.others(n) {
		if why := cmp.Or(v.MigrationRefused(n, h.ID), otherSoftware(here, h)); why != "" {
			return why
		}
	}
	return ""
}

// elsewhere reports whether there is any such host.
func (r reader) elsewhere(n *model.Node) bool {
	for range r.others(n) {
		return true
	}
	return false
}

// others yields the hosts in service that may carry a node instead of its own, full or not.
func (r reader) others(n *model.Node) iter.Seq[*model.Host] {
	return func(yield func(*model.Host) bool) {
		for h := range scan[model.Host](r, tabHosts, "id", "") {
			inService := h.TakesNewWork() && !r.LacksKVM(h)
			if h.ID == n.Host || !inService {
				continue
			}
			if slices.Contains(h.Classes, n.Class()) && h.Offers(n.Kinds()) && !yield(h) {
				return
			}
		}
	}
}

// advanceMigrations switches the nodes whose memory has arrived, and ends the migrations that are over.
func (e *edit) advanceMigrations() {
	t, r := e.t, e.r
	for i := range r.Nodes {
		n := &r.Nodes[i]
		m := n.Migration
		if m == nil {
			continue
		}
		state, _ := t.nodeState(r, n)
		if m.Switched {
			if n.Generation != m.Generation || state == model.NodeReady || state == model.NodeBooting || state == model.NodeStopped {
				e.change(n).EndMigration(false)
				t.touchAll(r.ID)
			}
			continue
		}
		if why := t.hindrance(r, n, state); why.Cause != "" {
			e.abortMigration(n, false, why)
			continue
		}
		rep, reported := first[reportRow](t.reader, tabReports, "id", key(m.To))
		o, has := t.object(m.To, model.KindNode, nodeID(r.ID, n.Name))
		switch {
		case !reported || rep.Applied < m.Index || !has: // the host speaks of an earlier try
		case o.State == model.ObjArrived:
			e.switchOver(n)
		case o.State == model.ObjFailed:
			e.abortMigration(n, true, event.MigrationObstacle{Cause: event.AbortReported, Detail: api.Stored(o.Message)})
		}
	}
}

// hindrance returns why a migration cannot go on. The result is zero if it can.
func (t *tx) hindrance(r *model.Reservation, n *model.Node, state string) event.MigrationObstacle {
	m := n.Migration
	mustMove := n.Evict || n.Role == api.RoleFrontend && r.Borrows()
	switch err := t.checkHost(m.To, n.Class()); {
	case !r.Running():
		return event.MigrationObstacle{Cause: event.AbortClusterEnds}
	case r.Halted():
		return event.MigrationObstacle{Cause: event.AbortSiteShutDown}
	case !mustMove || n.Leaving || n.Renews() || n.Generation+1 != m.Generation:
		return event.MigrationObstacle{Cause: event.AbortNotNeeded}
	case state != model.NodeReady:
		return event.MigrationObstacle{Cause: event.AbortNotReady, Detail: api.Stored(state)}
	case err != nil:
		return event.MigrationObstacle{Cause: event.AbortReported, Detail: api.Stored(err.Error())}
	}
	if why := cmp.Or(t.disksAway(r, n), t.MigrationRefused(n, m.To)); why != "" {
		return event.MigrationObstacle{Cause: event.AbortReported, Detail: api.Stored(why)}
	}
	return event.MigrationObstacle{}
}

// DisksAway says which disk of a node is on a lost host. Nobody could hand that disk to a new host.
// A local disk is not handed over.
func (v *View) DisksAway(r *model.Reservation, n *model.Node) string {
	if n.LocalDisk {
		return ""
	}
	return v.disksAway(r, n)
}

func (r reader) disksAway(res *model.Reservation, n *model.Node) string {
	for _, d := range r.disksOf(res, n) {
		if h, out := r.Outage(d.Location()); out {
			return "its disk is on host " + h.Name + ", which is " + h.Status
		}
	}
	return ""
}

// disksOf returns a node's own disk, and the data volumes of a frontend.
func (r reader) disksOf(res *model.Reservation, n *model.Node) (out []*model.Disk) {
	if v, ok := first[model.Volume](r, tabVolumes, "id", key(n.Volume)); ok {
		out = append(out, &v.Disk)
	}
	if n.Role == api.RoleFrontend {
		for v := range scan[model.DataVolume](r, tabDataVolumes, "reservation", key(res.ID)) {
			if v.Loss == nil { // no store has it
				out = append(out, &v.Disk)
			}
		}
	}
	return out
}

// abortMigration lets a node go on where it is. The other host may hold something of it until it has reported.
func (e *edit) abortMigration(n *model.Node, failed bool, why event.MigrationObstacle) {
	t, r, to := e.t, e.r, n.Migration.To
	t.emit(r.ID, n.Host, event.NodeMigrationAborted{
		Cluster: r.Name, Node: n.Name, To: t.hostName(to), Obstacle: why,
		Stays:    failed && !n.Evict, // it was to give capacity back
		Restarts: failed && n.Evict && t.mayRestart(r, n),
	})
	e.change(n).EndMigration(failed)
	if n.Evict {
		n.DrainFrom(t.index) // its scheduler is asked anew
	}
	r.Vacate(to, t.index)
	t.touchAll(r.ID)
	t.rehold(r)
}

// forgoMigration has a node that awaits a destination restart on another host instead.
func (t *tx) forgoMigration(r *model.Reservation, n *model.Node, why string) error {
	if !t.AwaitsDestination(n) {
		return fmt.Errorf("node %s awaits no migration: %w", n.Name, ErrState)
	}
	n.EndMigration(true)
	n.DrainFrom(t.index)
	restarts := t.mayRestart(r, n)
	t.emit(r.ID, n.Host, event.NodeCannotMigrate{Cluster: r.Name, Node: n.Name, Reason: api.Stored(clip(why)), Restarts: restarts})
	if restarts {
		t.notice(r, fmt.Sprintf("%s: %s restarts on another host, because %s", r.Name, n.Name, clip(why)))
	}
	return nil
}

// switchOver gives a node to the host that has its memory.
func (e *edit) switchOver(n *model.Node) {
	t, r, m := e.t, e.r, *n.Migration
	t.touchAll(r.ID)
	t.handOver(r, n, NodeMove{Host: m.To, User: m.User, Secret: m.Secret}, event.MoveReason{Cause: event.MoveMigrated})
	e.change(n).SwitchMigration(t.now)
	t.rehold(r)
}

// incoming turns the work of a node into that of the host to which it migrates. Run says there that
// the disks can be opened.
func (w *work) incoming(r *model.Reservation, n *model.Node, node *model.NodeWork) {
	m := n.Migration
	node.Generation = m.Generation
	for _, d := range w.disksOf(r, n) {
		if o, ok := w.diskReport(d); !ok || o.Migration != m.Index {
			node.Run, node.Wait = false, fmt.Sprintf("volume %s on %s does not admit the new host yet", d.ID, w.locationName(d.Location()))
		}
	}
}

// MigrationProgress says how far the new host of a node is.
func (v *View) MigrationProgress(r *model.Reservation, n *model.Node) string {
	text := "to host " + v.hostName(n.Destination())
	if o, ok := v.object(n.Destination(), model.KindNode, nodeID(r.ID, n.Name)); ok && o.Message != "" {
		text += ": " + o.Message
	}
	return text
}
