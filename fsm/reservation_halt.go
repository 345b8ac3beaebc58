package fsm

import (
	"slices"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// During a shutdown of the site each cluster is halted: its workers power off, and then its frontend does. A halt is
// no operation of a node, and changes none. So each operation goes on afterwards as it does after a power cut.

const haltMessage = "the site is shut down"

// updateHalt brings the halt of a cluster up to the shutdown of the site.
func (e *edit) updateHalt() {
	t, r := e.t, e.r
	was := r.Halt
	switch s := t.state.Shutdown; {
	case t.inRecovery() || !r.MayHaveGuests():
	case s != nil:
		if !r.Halted() {
			r.Halt.Workers = t.index
			t.unwarn(r, event.IdleParkingCancelled{Cause: event.IdleSiteShutDown})
		}
		if r.Halt.Frontend == 0 && (s.WaitUntil.IsZero() || t.workersHalted(r)) {
			r.Halt.Frontend = t.index
		}
	case r.Halted() && (r.Running() || r.InGrace()): // the nodes of one that ends stay off
		e.endHalt()
	}
	if r.Halt != was {
		e.dirty, e.reporter = true, ""
		t.touchAll(r.ID)
	}
}

func (e *edit) endHalt() {
	t, r := e.t, e.r
	r.Halt = model.Halt{}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.LeaveIndex != 0 {
			n.DrainFrom(t.index) // the frontend is asked anew
		}
	}
	if r.InGrace() {
		t.noticeGrace(r)
	} else {
		t.withdrawNotice(r)
	}
}

// workersHalted reports whether no worker runs on a living host.
func (t *tx) workersHalted(r *model.Reservation) bool {
	return !slices.ContainsFunc(r.Nodes[1:], func(n model.Node) bool { return t.alive(n.Host) && !t.hasHalted(r, &n) })
}

// mustHalt reports whether a node's host is told to power it off. A guest that is paused for the switch of a
// migration could not shut down cleanly, so it goes on first.
func mustHalt(r *model.Reservation, n *model.Node) bool {
	return r.HaltIndex(n) != 0 && n.Migration == nil
}

// hasHalted reports whether a node is off, and its host knows that it has to stay so.
func (r reader) hasHalted(res *model.Reservation, n *model.Node) bool {
	if !mustHalt(res, n) || !r.hasSeen(n.Host, res.HaltIndex(n)) {
		return false
	}
	o, reported := r.object(n.Host, model.KindNode, nodeID(res.ID, n.Name))
	return !reported || o.State == model.ObjOff
}

// haltState returns the state of a node that must halt. One that is off is not lost with its host.
func (t *tx) haltState(r *model.Reservation, n *model.Node) (state, message string) {
	if t.hasHalted(r, n) {
		return model.NodeStopped, haltMessage
	}
	if why := t.lost(n); why != "" {
		return model.NodeLost, why
	}
	return model.NodeStopping, haltMessage
}

// settleHalted is settleRunning for a halted cluster. Of all operations only leaves go on, because the hosts of extra
// workers may be promised to others.
func (e *edit) settleHalted() {
	e.updateDesiredState()
	e.observeNodes()
	e.advanceLeaves()
	if !e.r.StallAt.IsZero() {
		e.r.StallAt, e.dirty = time.Time{}, true
	}
	e.confirmHostWork()
	e.trackIdleTime()
	e.setCondition(model.CondDegraded, e.t.state.Shutdown.Text())
}
