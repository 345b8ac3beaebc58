package agent

import (
	"cmp"
	"strconv"

	"vcn/fsm/model"
	"vcn/hostops"
)

// restartsFile is a file of the node. It holds the count of restarts (model.Power.Restarts)
// that the node's last start has served. A node that nobody has restarted has none.
const restartsFile = "restarts"

// diffPower powers off a node that shall be off, and one that runs but has a restart to
// serve. It returns false if the node needs neither: then diff goes on to start it if it is
// off.
func diffPower(in diffInput, n model.NodeWork, act *action) bool {
	key := nodeKey(n.Reservation, n.Node)
	d, have := in.seen.domains[key]
	up := have && (d.State == hostops.DomainRunning || d.State == hostops.DomainPaused)
	restarts := d.Generation >= n.Generation && restarted(n, in.seen)
	switch {
	case n.Off && !up:
		act.object.State, act.overtakes = model.ObjOff, true // no start may go on
		return true
	case !up || !n.Off && !restarts:
		return false
	}
	act.object.State, act.object.Message = model.ObjStopping, "powering off"
	if !in.live {
		return true // the copy kept on disk may be of a time before it was started again
	}
	// A start that waits for a disk, or a guest that is silent, is no reason to wait.
	act.overtakes, act.pool = true, stopSteps
	act.what, act.run = "power off node", powerOff(n, stopGrace, stopTimeMax)
	if n.Cut {
		act.what, act.run = "cut off node", cutPower(n)
	}
	return true
}

func restartsWord(n model.NodeWork) string { return strconv.FormatUint(n.Restarts, 10) }

// restarted reports whether a node has a restart to serve.
func restarted(n model.NodeWork, s seen) bool {
	return cmp.Or(s.restarts[nodeKey(n.Reservation, n.Node)], "0") != restartsWord(n)
}

// keepRestarts writes restartsFile just before a node is started. If vcnd ends between the
// two, the node is still off, and the next pass starts it.
func (a *Agent) keepRestarts(dir string, n model.NodeWork, s seen) error {
	if !restarted(n, s) {
		return nil
	}
	return writeWord(a.cfg.Files, dir, restartsFile, restartsWord(n))
}
