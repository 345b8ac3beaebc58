package fsm

import (
	"fmt"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A frontend gets a new disk in the stages of a worker, and takes the state of its services along:
//
//	Queued    it waits for the images of a rollout
//	Renewal   it packs what its rolls keep onto the disk of the homes. To its host that is a drain, and the
//	          answer "idle" says that the archive is whole. Only then it shuts down
//	Renewed   it starts from its new disk, and unpacks
//
// The archive stays until a frontend is ready and not drained. So one that is Renewed can be renewed again.
// A frontend that is not ready cannot pack. If its owner confirms the loss, it shuts down without an archive.

// frontendRefused says why the frontend of a cluster that runs cannot get a new disk now, or is empty.
func frontendRefused(r *model.Reservation, n *model.Node) string {
	switch {
	case !r.HomesApart():
		return n.Name + " has the homes of all users on its disk: it cannot get a new one"
	case !n.Admits(model.OpHandover):
		return busyWith(r, n, n.RefusedBy(model.OpHandover))
	case n.State != model.NodeReady && !n.Renews():
		return n.Name + " is " + n.State + ": it must be ready to hand over the state of its services"
	}
	return ""
}

// MaySkipHandover reports whether the frontend can get a new disk only by giving up the state of its services, because
// it has been ready but is not now. It is false while a lost host or store explains that: a new disk would not help.
func (r reader) MaySkipHandover(res *model.Reservation) bool {
	if !res.Running() || res.Halted() || res.Rebuilding {
		return false
	}
	n := &res.Nodes[0]
	if n.State == model.NodeReady || n.Renews() || !res.HasRunOnDisk(n) {
		return false
	}
	if _, silent := r.Outage(n.Location()); silent {
		return false
	}
	if h, err := r.host(n.Host); err != nil || h.Status != model.HostAlive {
		return false
	}
	return res.HomesApart() && n.Admits(model.OpHandover)
}

// skipHandover begins the renewal of a frontend at the stage that follows the packing. A frontend that runs is still
// shut down first, because it may be serving the homes.
func (c NodeReinstall) skipHandover(t *tx, r *model.Reservation) error {
	n, disk := &r.Nodes[0], c.Volumes[0]
	if len(c.Volumes) != 1 || disk.Node != n.Name {
		return invalid("no handover for %d nodes: want the frontend alone", len(c.Volumes))
	}
	if !t.MaySkipHandover(r) {
		return fmt.Errorf("%s is %s: it cannot skip the handover now: %w", n.Name, n.State, ErrState)
	}
	if err := t.checkNewVolume(&disk, map[string]bool{}); err != nil {
		return err
	}
	t.emit(r.ID, "", event.ReinstallRequested{Cluster: r.Name, Nodes: nodeSet([]string{n.Name}), By: actorOf(c.By)})
	n.CancelMoves()
	n.BeginRenewal(&model.Volume{Disk: model.Disk{ID: disk.ID, User: disk.User, Secret: disk.Secret}}, t.index)
	n.SetDiscardsDisk(slices.Contains(c.Discard, n.Name))

	e, why := &edit{t: t, r: r}, event.StopReason{Cause: event.StopNoHandover}
	switch {
	case n.Power.Off && n.State != model.NodeStopped: // the renewal takes over the owner's stop, which would cancel it
		e.shutDown(0, model.OffDrained, event.NodeShutsDown{Cluster: r.Name, Node: n.Name, Reason: why})
	case e.retire(0, why):
		e.succeed(why)
	}
	return nil
}

// handingOver takes the frontend one step further to its new disk.
func (e *edit) handingOver() {
	t, r, n := e.t, e.r, &e.r.Nodes[0]
	if n.Renewed && n.State == model.NodeReady {
		e.change(n).EndNewDisk()
		t.emit(r.ID, n.Host, event.NodeReinstalled{Cluster: r.Name, Node: n.Name})
		t.evictLate(r, n)
	}
	switch img := t.unbuilt(r); {
	case n.Queued == nil:
	case img != nil && img.GivenUp():
		e.keepsDisk("the image of " + img.Appliance + " cannot be built")
	case img == nil && n.Admits(model.OpHandover):
		e.drain(n, n.Queued.Volume(), 0)
	}
	if n.Renewal == nil {
		return
	}
	rep, reported := first[reportRow](t.reader, tabReports, "id", key(n.Host))
	seen := reported && rep.Applied >= n.LeaveIndex
	o, answered := t.object(n.Host, model.KindDrain, nodeID(r.ID, n.Name))
	var why event.StopReason
	switch {
	case n.Power.OffCause() == model.OffDrained:
		why.Cause = event.StopStopped
	case n.Power.Off:
		e.keepsDisk("it was " + n.Power.Last)
	case !seen:
	case n.Renewed:
		why.Cause = event.StopDiskFailed
	case n.State != model.NodeReady && t.diskGone(n):
		why.Cause = event.StopDiskLost
	case n.State != model.NodeReady || !answered:
	case o.State == model.ObjReady:
		why.Cause = event.StopStateSaved
	case o.State == model.ObjFailed:
		e.keepsDisk("it could not pack the state of its services, which go on: " + o.Message)
	}
	if !why.IsZero() && e.retire(0, why) {
		e.succeed(why)
	}
}

// diskGone reports whether the owner was told that a node's disk is not in its storage any more.
func (t *tx) diskGone(n *model.Node) bool {
	o, reported := t.diskReport(new(t.disk(n.Volume)))
	lost := reported && o.Missing() && !t.keepsBack()
	return lost && t.has(handoverWithoutDisk)
}

// keepsDisk ends the renewal of a frontend that still has its old disk.
func (e *edit) keepsDisk(why string) {
	n := &e.r.Nodes[0]
	e.change(n).FailHandover(clip(why))
	e.t.touch(n.Host)
	e.t.emit(e.r.ID, n.Host, event.NodeReinstallFailed{Cluster: e.r.Name, Node: n.Name, Reason: api.Stored(n.Unrenewed)})
	e.t.evictLate(e.r, n)
}

// succeed gives the frontend its new disk.
func (e *edit) succeed(why event.StopReason) {
	t, r, n := e.t, e.r, &e.r.Nodes[0]
	t.serveRollout(r)
	e.renew(0, why)
	t.attachDataVolumes(r)
	n.Succeed(t.now)
}

// serveRollout has a frontend that gets a new disk serve the images of the rollout.
func (t *tx) serveRollout(r *model.Reservation) {
	if r.Rollout != nil && t.unbuilt(r) == nil {
		next := *r.Rollout
		next.Served = maps.Clone(r.Recipes)
		maps.DeleteFunc(next.Served, func(appliance, _ string) bool { return !r.Installs(appliance) })
		for appliance, recipe := range next.Served {
			next.Served[appliance] = t.LatestImage(recipe)
		}
		r.Rollout = &next
	}
}
