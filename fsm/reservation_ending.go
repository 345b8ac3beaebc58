package fsm

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Ending has two stages, each begun at EndIndex and over when every host it
// waits for has reported having seen it (Applied >= EndIndex) and holding
// nothing of it any more:
//
//	1 nodes      AssignmentFor names no node; networks and volumes stay
//	2 the rest   NodesGone: nothing is named; then close frees the leases
//
// Before it there may be a grace (StopAt), in which all goes on. What is to be
// parked stops its nodes by NodeWork.Stop, cleanly, and keeps its volumes in the
// second stage, served to nobody. Those of workers that were leaving go. What has
// data volumes stops cleanly too, and gives them back between the stages.
//
// The first stage does not wait for dead hosts: to withdraw the disks from the
// nodes they may still run harms nobody any more. A dead host holds the second
// stage, and with it the VLAN and the addresses, back until it reports: what it
// still runs is unknown. What was booked on the other hosts is free as soon as
// each of them is clean. What is to be parked does not wait for a dead host that is
// fenced: see node_cmd_fence.go.

// end begins ending, with the outcome and reason, at once.
func (t *tx) end(r *model.Reservation, outcome api.State, why string) {
	t.endBy(r, outcome, why, time.Time{})
}

// endBy begins ending, with a grace until stop if that is still to come.
func (t *tx) endBy(r *model.Reservation, outcome api.State, why string, stop time.Time) {
	t.markEnding(r, outcome, why)
	r.EndIndex, r.NodesGone, r.HomesStay = t.index, false, t.homesStay(r)
	r.Conditions, r.StopAt, r.FrontendStops = nil, time.Time{}, false
	if stop.After(t.now) {
		r.StopAt = stop
		t.noticeGrace(r)
	} else {
		t.farewell(r, why)
	}
	t.dismissExtras(r)
	t.touchAll(r.ID)
	if !r.Bound { // nothing of it runs: only volumes are there
		for i := range r.Nodes {
			r.Nodes[i].Host = ""
		}
	}
	t.rehold(r)
	closePhases(r, t)
	t.emit(r.ID, "", event.ClusterEnding{Cluster: r.Name, Reason: api.Stored(why), Purge: r.Purge})
	t.touchAll(r.ID)
	e := &edit{t: t, r: r}
	e.settleEnding()
	t.save(r)
}

// markEnding gives a reservation the state ending, and drops what is known only of a cluster that runs.
func (t *tx) markEnding(r *model.Reservation, outcome api.State, why string) {
	t.setState(r, api.StateEnding)
	r.Outcome, r.Message = outcome, why
	for i := range r.Nodes {
		r.Nodes[i].Lag, r.Nodes[i].Full, r.Nodes[i].Quiet = model.Lag{}, "", false
	}
	r.Idle = api.Idle{}
	t.closeRun(r)
}

// noticeGrace tells the users of a cluster in its grace when the nodes stop.
func (t *tx) noticeGrace(r *model.Reservation) {
	at := "at " + r.StopAt.Format(time.RFC3339)
	t.notice(r, t.endNotice(r, at+". Save your work now", r.Outcome == api.StateParked, r.Name+": its slot is over; its nodes stop "+at))
}

func closePhases(r *model.Reservation, t *tx) {
	for i := range r.Phases {
		if r.Phases[i].End == nil {
			at := t.now
			r.Phases[i].End, r.Phases[i].Note = &at, "not finished"
		}
	}
}

func (e *edit) settleEnding() {
	t, r := e.t, e.r
	e.advanceMigrations()
	if !r.StopAt.IsZero() { // its nodes still run
		for i := range r.Nodes {
			if !r.Nodes[i].Extra() {
				e.updateNodeState(i, e.t.nodeState)
			}
		}
		e.noteLendersOff()
		e.advanceLeaves()
		return
	}
	e.workersOff()
	e.deleteHomes()
	if !r.NodesGone {
		waiting := t.unclean(r, t.carriers(r), model.KindNode)
		for i := range r.Nodes {
			e.updateNodeState(i, func(r *model.Reservation, n *model.Node) (string, string) { return t.endingState(n, waiting) })
		}
		e.holdBack(waiting)
		if slices.ContainsFunc(waiting, t.alive) {
			return
		}
		for i := range r.Nodes {
			t.bar(r, &r.Nodes[i])
			if r.Outcome == api.StateParked {
				e.fence(&r.Nodes[i])
			}
		}
		e.dirty = true
		r.NodesGone, r.EndIndex = true, t.index
		e.dropLeaving()
		t.emit(r.ID, "", event.ClusterStopped{Cluster: r.Name, Parks: r.Outcome == api.StateParked, DeadHosts: len(waiting) > 0})
		t.touchAll(r.ID)
		t.detach(r)
		e.deleteHomes()
	}
	waiting := t.unclean(r, t.involved(r.ID), "")
	if r.HeldNetwork != nil {
		waiting = slices.Compact(slices.Sorted(slices.Values(append(waiting, r.HeldNetwork.Hosts...))))
	}
	e.holdBack(waiting)
	if len(waiting) == 0 {
		if r.Outcome == api.StateParked {
			t.parked(r)
		} else {
			t.close(r)
		}
		e.dirty = false // it is saved
		return
	}
	for i := range r.Nodes { // those of dead hosts are left
		e.updateNodeState(i, func(r *model.Reservation, n *model.Node) (string, string) { return t.endingState(n, waiting) })
	}
	e.free(waiting)
}

// workersOff lets the frontend of what stops cleanly stop once no worker on a living
// host runs.
func (e *edit) workersOff() {
	t, r := e.t, e.r
	if !stopsCleanly(r) || r.FrontendStops || len(r.Nodes) == 0 {
		return
	}
	for i := range r.Nodes[1:] {
		n := &r.Nodes[1+i]
		if n.Host == "" || !t.alive(n.Host) {
			continue
		}
		o, ok := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
		if ok && o.State != model.ObjOff {
			return
		}
		if rep, ok := first[reportRow](t.reader, tabReports, "id", key(n.Host)); !ok || rep.Applied < r.EndIndex {
			return
		}
	}
	r.FrontendStops = true
	e.dirty = true
	t.touch(r.Nodes[0].Host)
}

// dropLeaving deletes the disks of workers that were on their way out of what is
// to be parked. That of a fenced one stays until the fence is proven.
func (e *edit) dropLeaving() {
	if e.r.Outcome != api.StateParked {
		return
	}
	for i := range e.r.Nodes {
		if n := &e.r.Nodes[i]; n.Leaving && !n.Fenced {
			e.t.deleteDisk(n.Volume, api.CauseEnded)
		}
	}
}

func (t *tx) alive(host string) bool {
	h, err := t.host(host)
	return err == nil && h.Status == model.HostAlive
}

// hurry ends a grace, and deletes what was to be parked: then outcome is the state after ending.
func (t *tx) hurry(r *model.Reservation, outcome api.State, why string) {
	if r.StopAt.IsZero() && r.Outcome != api.StateParked {
		return
	}
	r.Message = why
	if r.Outcome == api.StateParked {
		r.Outcome = outcome
		t.rehold(r)
	}
	r.StopAt, r.EndIndex = time.Time{}, t.index
	t.farewell(r, why)
	t.touchAll(r.ID)
	t.save(r)
	t.settle(r.ID)
	t.result, _ = t.reservation(r.ID)
}

// free gives back what is booked on hosts that are clean. What is to be parked
// keeps its volumes, and the identifiers are held until all is over.
func (e *edit) free(waiting []string) {
	if e.r.Outcome == api.StateParked {
		return
	}
	freed := slices.Clone(e.r.Freed) // the old one is another state's
	for _, b := range all(scan[Booking](e.t.reader, tabBookings, "id", key(e.r.ID))) {
		host, _ := calendar.HolderOf(b.Host)
		if slices.Contains(waiting, host) || host == Identifiers {
			continue
		}
		e.t.unbook(b)
		freed = append(freed, host)
		e.dirty = true
	}
	slices.Sort(freed)
	e.r.Freed = slices.Compact(freed)
}

func (t *tx) endingState(n *model.Node, waiting []string) (state, message string) {
	if n.State == model.NodeGone || !slices.Contains(waiting, n.Host) {
		return model.NodeGone, ""
	}
	if h, err := t.host(n.Host); err == nil && h.Status != model.HostAlive {
		return model.NodeLost, "host " + h.Name + " is " + h.Status
	}
	return model.NodeStopping, ""
}

// carriers returns the hosts of the nodes, sorted.
func (t *tx) carriers(r *model.Reservation) []string {
	var hosts []string
	for _, n := range r.Nodes {
		if n.Host != "" {
			hosts = append(hosts, n.Host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// unclean returns which of the hosts, and of any others that hold something of
// the kind (or, with "", anything), are still to be waited for.
func (t *tx) unclean(r *model.Reservation, hosts []string, kind string) []string {
	return t.uncleanBy(t.ruleSet, r, hosts, kind)
}

func (x reader) uncleanBy(rules ruleSet, r *model.Reservation, hosts []string, kind string) []string {
	bad := map[string]bool{}
	for o := range scan[objectRow](x, tabObjects, "reservation", key(r.ID)) {
		keeps := o.Kind == model.KindImage || o.Kind == model.KindDrain
		keptData := o.Kind == model.KindVolume && o.State == model.ObjKept && model.HoldsData(o.ID, o.Label)
		switch {
		case keptData && rules.has(restoreCensus):
			keeps = true // it may wait for an operator
		case o.Kind == model.KindVolume && r.Outcome == api.StateParked:
			_, keeps = first[model.Volume](x, tabVolumes, "id", key(o.ID))
			keeps = keeps || o.ID == homeDiskID(r.ID)
		case o.Kind == model.KindNode && stopsCleanly(r): // powered off, as NodeWork.Stop says
			keeps = o.State == model.ObjOff && !r.NodesGone
		}
		if !keeps && (kind == "" || o.Kind == kind) {
			bad[o.Host] = true
		}
	}
	for _, id := range hosts {
		rep, ok := first[reportRow](x, tabReports, "id", key(id))
		if (!ok || rep.Applied < r.EndIndex) && !x.forgotten(id) {
			bad[id] = true
		}
	}
	var out []string
	for id := range bad { // sorted below
		out = append(out, id)
	}
	slices.Sort(out)
	return out
}

// holdBack says which dead hosts are waited for, in Message and condition.
func (e *edit) holdBack(waiting []string) {
	var dead []string
	for _, id := range waiting {
		if h, err := e.t.host(id); err == nil && h.Status != model.HostAlive {
			dead = append(dead, "host "+h.Name+" is "+h.Status)
		}
	}
	cond := ""
	if len(dead) > 0 {
		what := "deleting its volumes"
		if vlan := e.r.LeasedVLAN(); vlan != 0 {
			what = fmt.Sprintf("VLAN %d", vlan)
		}
		cond = fmt.Sprintf("%s is held back until a report: %s", what, fewOf(dead))
	}
	if message := e.r.EndMessage(cond); message != e.r.Message {
		e.r.Message = message
		e.dirty = true
	}
	e.setCondition(model.CondDegraded, cond)
}

// close ends the reservation for good and frees everything it held. Nothing of
// it may be left on any host, and none is assigned anything of it, so that no
// assignment changes here.
func (t *tx) close(r *model.Reservation) {
	homes, started := t.homesVolumeID(r), r.Bound || r.Kept
	t.preferAddress(r)
	t.unlease(r.ID, "")
	for _, v := range all(scan[model.Volume](t.reader, tabVolumes, "reservation", key(r.ID))) {
		t.deleteDisk(v.ID, api.CauseEnded)
	}
	t.unbookAll(r.ID)
	t.setState(r, r.Outcome)
	t.closeRun(r)
	r.Closed, r.Conditions, r.Rollout = t.now, nil, nil
	r.Secrets = hostKey(r.Secrets)
	if !t.has(keptHostKeys) {
		r.Secrets = nil
	}
	r.Notices, r.Kept, r.Wait, r.StopAt, r.Vacated, r.HeldNetwork = nil, false, nil, time.Time{}, nil, nil
	for i := range r.Nodes {
		n := &r.Nodes[i]
		n.EndOperations()
		if n.State != model.NodeGone {
			n.SetState(model.NodeGone, "", t.now)
		}
	}
	closePhases(r, t)
	emitClosed := t.emitLater(r.ID) // the steps below may still delete the volume of the homes
	going := r.GivingBack()
	r.Plugs = nil
	t.save(r)
	t.leaveVolumes(r)
	t.giveBack(r, going)
	t.leaveHomes(r)
	emitClosed(t.closedEvent(r, homes, started))
}

func vlanID(vlan int) string { return strconv.Itoa(vlan) }
