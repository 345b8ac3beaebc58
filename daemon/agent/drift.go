package agent

import (
	"net/netip"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// Drift is a difference between a running node and its assignment that the hypervisor does not notice.
//
//	a tap is off its bridge           it is put back (taps.go)
//	a bridge or a network is broken   the node is not ready
//	a portal does not answer          the node is not ready, and waits (portals.go)
//	a disk has a new portal           the node is restarted

// driftGrace is how long a fault must last before it counts. The parts of a host are not read at one instant, and a
// target that restarts is back by then.
const driftGrace = 15 * time.Second

// drift is what the agent knows of that. The agent's mutex guards it.
type drift struct {
	nodes       map[hostops.LeasedNode]nodeDrift
	portals     map[netip.AddrPort]bool // that running nodes use
	deadPortals map[netip.AddrPort]error
}

type nodeDrift struct {
	network, disk, portal fault
	repair                string // see model.Object.Repair
}

// fault is something that every look has found since some time. The zero value is none.
type fault struct {
	why    string
	volume string
	counts time.Time // from then on
}

// following returns a fault that was just found, with the time of the one that the last look found.
func (f fault) following(last fault, now time.Time) fault {
	switch {
	case f.why == "":
	case last.why == "":
		f.counts = now.Add(driftGrace)
	default:
		f.counts = last.counts
	}
	return f
}

func (f fault) lasts(now time.Time) bool { return f.why != "" && !now.Before(f.counts) }

// machineOf returns the machine of a node's assigned generation, if that runs or only waits for a disk.
func (s seen) machineOf(n model.NodeWork) (hostops.Domain, bool) {
	d := s.domains[nodeKey(n.Reservation, n.Node)]
	return d, d.Generation == n.Generation && (d.State == hostops.DomainRunning || d.Blocked)
}

// updateDrift compares the running nodes with their assignment. The caller holds a.mu.
func (a *Agent) updateDrift(as model.Assignment, s seen, now time.Time) {
	if a.cfg.Connections == nil {
		return
	}
	before := a.drift.nodes
	a.drift.nodes = map[hostops.LeasedNode]nodeDrift{}
	a.drift.portals = map[netip.AddrPort]bool{}
	for _, n := range as.Nodes {
		last := before[leasedNode(n)]
		next := nodeDrift{repair: last.repair}
		// During a migration, the state of a node's report is part of the protocol.
		if _, runs := s.machineOf(n); runs && n.Migration == nil {
			sessions := s.sessionsOf(n)
			for _, session := range sessions {
				a.drift.portals[session.portal] = true
			}
			next.network = networkFault(n, s).following(last.network, now)
			next.disk = diskFault(sessions, a.drift.deadPortals).following(last.disk, now)
			if s.mirrors[nodeKey(n.Reservation, n.Node)] == nil { // a move changes the assignment before the machine
				next.portal = portalFault(sessions).following(last.portal, now)
			}
		}
		if next.network.lasts(now) || next.disk.lasts(now) {
			a.uses[leasedNode(n)] = use{last: now} // it is not idle by choice
		}
		a.drift.nodes[leasedNode(n)] = next
	}
}

// diffDrift repairs taps, and has the host looked at when a fault begins to count.
func diffDrift(in diffInput) (acts []action) {
	for _, n := range in.assign.Nodes {
		act := action{key: "drift/" + nodeKey(n.Reservation, n.Node)}
		d := in.drifts[leasedNode(n)]
		for _, f := range []fault{d.network, d.disk, d.portal} {
			if f.counts.After(in.now) {
				act.due = f.counts
			}
		}
		if taps := tapsToReattach(in, n); len(taps) > 0 {
			act.what, act.run = "reattach taps", reattachTaps(n, taps)
		}
		if act.run != nil || !act.due.IsZero() {
			acts = append(acts, act)
		}
	}
	return acts
}

// amendReport adds repairs and lasting faults to the objects of nodes. Their steps go on, because an update may take
// access away.
func (d drift) amendReport(objects []model.Object, now time.Time) {
	for i, o := range objects {
		if o.Kind != model.KindNode {
			continue
		}
		node := d.nodes[hostops.LeasedNode{Reservation: o.Reservation, Node: o.Node, Generation: o.Generation}]
		switch {
		case o.State != model.ObjReady && o.State != model.ObjBooting:
		case node.portal.lasts(now):
			o = waitingForDisk(o, node.portal)
		case node.disk.lasts(now):
			o = waitingForDisk(o, node.disk)
		case node.network.lasts(now):
			o = nodeObject(o.Reservation, o.Node, o.Generation, model.ObjFailed, node.network.why)
		}
		o.CPU = objects[i].CPU
		o.Repair = node.repair
		objects[i] = o
	}
}

func waitingForDisk(node model.Object, f fault) model.Object {
	o := nodeObject(node.Reservation, node.Node, node.Generation, model.ObjPaused, f.why)
	o.Blocked, o.BlockedBy = true, f.volume
	return o
}

// noteRepair has a repair reported. The time tells it from an earlier one of the same kind.
func (a *Agent) noteRepair(n model.NodeWork, text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	d := a.drift.nodes[leasedNode(n)]
	d.repair = "at " + time.Now().UTC().Format("15:04:05 MST") + " " + text
	a.drift.nodes[leasedNode(n)] = d
}
