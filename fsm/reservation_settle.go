package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// settle brings the record of a reservation up to everything else that the state knows about it.
// Each command that may have changed something calls it. To call it again changes nothing.
func (t *tx) settle(id string) { t.settleAfter(id, "") }

// settleAfter is settle, when only what this host reports of nodes and disks has changed. Empty: anything may have.
func (t *tx) settleAfter(id, reporter string) {
	old, ok := first[model.Reservation](t.reader, tabReservations, "id", key(id))
	if !ok || !old.Live() {
		return
	}
	e := &edit{t: t, r: clone(old), reporter: reporter}
	e.updateHalt()
	e.releaseHeldNetwork()
	switch {
	case t.inRecovery() && old.State != api.StateBooked: // hosts may know better
	case old.State == api.StateEnding:
		e.settleEnding()
	case old.Running() && e.r.Halted():
		e.settleHalted()
	case old.Running():
		e.settleRunning()
	case old.State == api.StateParked:
		e.settleParked()
	case old.State == api.StateBooked:
		e.settleBooked()
	}
	for _, s := range e.steps {
		e.writeStepEvent(s)
	}
	if e.dirty {
		t.save(e.r)
	}
}

// clone returns a copy of the record, with copies of the lists that settling changes.
func clone(r *model.Reservation) *model.Reservation {
	c := *r
	c.Nodes = slices.Clone(r.Nodes)
	c.Conditions = slices.Clone(r.Conditions)
	c.Phases = slices.Clone(r.Phases)
	c.Notices = slices.Clone(r.Notices)
	return &c
}

func (t *tx) save(r *model.Reservation) {
	var was model.Reservation // a copy, because r may be the stored record of this very command
	if stored, ok := first[model.Reservation](t.reader, tabReservations, "id", key(r.ID)); ok {
		was = *stored
	}
	t.updatePeriods(r)
	t.meter(&was, r)
	t.noteReclaimed(&was, r)
	t.noteResize(&was, r)
	endCodes(r)
	if !r.Running() {
		r.ForgetBoot()
		r.Patching = model.Patching{}
	}
	if !r.MayHaveGuests() {
		r.Halt = model.Halt{}
	}
	r.Modified = t.index
	t.putReservation(r)
}

// edit is a copy of a reservation being changed.
type edit struct {
	t        *tx
	r        *model.Reservation
	dirty    bool
	progress bool       // a node that is awaited has another state or message
	steps    []nodeStep // that have no event yet
	reporter string     // see settleAfter
}

// change returns the node for a transition, and has the record saved.
func (e *edit) change(n *model.Node) *model.Node {
	e.dirty = true
	return n
}

// unaffected reports whether settling can skip node i: it is a worker at rest, and the reporter knows nothing of it.
// A large cluster gets many reports, so the work for one must not grow with its nodes.
func (e *edit) unaffected(i int) bool {
	if e.reporter == "" || i == 0 {
		return false
	}
	n := &e.r.Nodes[i]
	if n.Host == e.reporter || n.Location().On(e.reporter) {
		return false
	}
	// A change of the configuration gets its deadline also if the node's own host is silent.
	needsDeadline := n.Lag.Index != 0 && n.Lag.Due.IsZero() && !n.Lag.Lasts
	return !needsDeadline && !hasWorkUnderWay(n)
}

// hasWorkUnderWay reports whether a node leaves its cluster or its host, gets a new disk, or has a new power command.
func hasWorkUnderWay(n *model.Node) bool {
	leaves := n.Leaving || n.Evict || n.Migration != nil
	getsNewDisk := n.Renewal != nil || n.Renewed
	return leaves || getsNewDisk || n.Power.Index != 0
}

// settleRunning settles a reservation that is provisioning, ready or active. Each phase reads what those before
// it have written. The order of all steps is also the order of their events, so it is part of the log's meaning.
func (e *edit) settleRunning() {
	e.updateDesiredState()
	e.observeNodes()
	e.advanceOperations()
	e.advanceProvisioning()
	e.confirmHostWork()
	e.trackRun()
	e.summarizeHealth()
}

// updateDesiredState decides where each node is to run, and with which disks. Operations that have lost their
// reason end here, before any node gets a state from them.
func (e *edit) updateDesiredState() {
	e.restartAfterLostWrites()
	e.advanceMigrations()
	e.cancelNeedlessRenewals()
	e.restartKeptWorkers()
	e.t.attachDataVolumes(e.r)
}

// observeNodes brings each node up to the status of its host, and to what that host reports.
func (e *edit) observeNodes() {
	for i := range e.r.Nodes {
		if e.needsStateUpdate(i) {
			e.updateNodeState(i, e.t.nodeState)
		}
	}
	e.confirmPowerCommands()
	e.advanceResize()
	e.noteLendersOff()
	e.clearFailoverReasons()
	e.takeInventories()
}

// needsStateUpdate reports whether node i takes its state from its host's report. A node that is being
// drained or removed gets its state from that operation.
func (e *edit) needsStateUpdate(i int) bool {
	if e.unaffected(i) {
		return false
	}
	n := &e.r.Nodes[i]
	beingRemoved := n.LeftIndex != 0
	return !beingRemoved && !e.stillDraining(n)
}

// stillDraining reports whether a node is in the state "draining", and has a reason to stay in it.
func (e *edit) stillDraining(n *model.Node) bool {
	if n.State != model.NodeDraining || n.Power.Off || e.r.Halted() {
		return false
	}
	if n.Leaving {
		return e.r.Relieved(n) // it takes jobs until its replacements are ready
	}
	return n.Drains()
}

// advanceOperations takes each node's operation as far as it can go. Joins come before the leaves that wait
// for them. Evictions come last, because they yield to all others. Loans then undo any start of a lender.
func (e *edit) advanceOperations() {
	e.completeJoins()
	e.advanceLeaves()
	e.advanceRenewals()
	e.advanceEvictions()
	e.advanceLoans()
}

// advanceProvisioning makes the cluster ready once its frontend and enough workers are, and watches the nodes that still boot.
func (e *edit) advanceProvisioning() {
	if e.r.State == api.StateProvisioning {
		e.updatePhases()
		if e.r.Nodes[0].State == model.NodeReady && e.r.WorkersReady() {
			e.markReady()
			// A rollout waits until the cluster is ready.
			e.renewNextOutdated()
			e.updateRolloutProgress()
		}
	}
	e.trackRebuild()
	e.trackBoot()
}

// confirmHostWork records which changes of seats, configuration and data volumes the hosts have carried out.
func (e *edit) confirmHostWork() {
	e.releaseVacatedHosts()
	e.updateConfigLag()
	e.advanceHotplug()
	e.t.markVolumesFormatted(e.r)
}

// summarizeHealth updates what owners are warned of.
func (e *edit) summarizeHealth() {
	e.updateDiskWarnings()
	e.trackIdleTime()
	e.updateDegraded()
}

// releaseVacatedHosts forgets the hosts that have reported since nodes left them. What they hold is known.
func (e *edit) releaseVacatedHosts() {
	n := len(e.r.Vacated)
	if n == 0 {
		return
	}
	e.r.Vacated = slices.DeleteFunc(slices.Clone(e.r.Vacated), func(v model.Vacated) bool {
		rep, ok := first[reportRow](e.t.reader, tabReports, "id", key(v.Host))
		return ok && rep.Applied >= v.Index || e.t.forgotten(v.Host)
	})
	if len(e.r.Vacated) == 0 {
		e.r.Vacated = nil
	}
	if len(e.r.Vacated) < n {
		e.t.rehold(e.r)
		e.dirty = true
	}
}

// markReady ends the provisioning. The cluster is active at once if its slot has begun, or was asked for "asap".
func (e *edit) markReady() {
	t, r := e.t, e.r
	e.dirty = true
	t.setState(r, api.StateReady)
	r.ReadyAt, r.Message = t.now, ""
	for i := range r.Phases {
		if r.Phases[i].End == nil {
			r.Phases[i].End = &t.now
		}
	}
	if !r.ParkedAt.IsZero() {
		t.rehold(r) // from now on a failure does not park it again
	}
	ready := len(r.Nodes) - r.LeaveBehind()
	t.emit(r.ID, "", event.ClusterReady{Cluster: r.Name, Nodes: len(r.Nodes), Ready: ready, Took: t.now.Sub(r.Phases[0].Start).Round(time.Second)})
	if r.Asap || !r.Start.After(t.now) {
		t.activate(r)
	}
}

func (t *tx) activate(r *model.Reservation) {
	t.setState(r, api.StateActive)
	t.emit(r.ID, "", event.ClusterActive{Cluster: r.Name, End: r.End})
}

// provision makes a booked reservation provisioning.
func (t *tx) provision(r *model.Reservation) {
	t.setState(r, api.StateProvisioning)
	r.Message, r.Conditions = "", nil
	r.Phases = firstPhases(t.now)
	t.emit(r.ID, "", event.ClusterProvisioning{Cluster: r.Name, Project: r.Project, Nodes: len(r.Nodes), Address: r.Nodes[0].PublicIP})
	t.save(r)
	t.touchAll(r.ID)
	t.settle(r.ID)
}
