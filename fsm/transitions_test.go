package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// checkTransition compares the states before and after one command: what must
// never happen between two states that are both possible.
func checkTransition(old, v *View, c Command) error {
	for _, before := range old.Reservations(ReservationFilter{Closed: true}) {
		after, ok := v.Reservation(before.ID)
		if !ok {
			if before.Live() {
				return fmt.Errorf("live reservation %s is gone", before.ID)
			}
			continue
		}
		if !before.Live() && after.Live() {
			return fmt.Errorf("reservation %s came back to life", before.ID)
		}
		if err := checkStopped(v, &before, &after); err != nil {
			return err
		}
		if err := checkRenewed(v, &before, &after); err != nil {
			return err
		}
		if err := checkKept(v, &before, &after, c); err != nil {
			return err
		}
	}
	for _, was := range old.Volumes("") {
		now, ok := v.Volume(was.ID)
		switch {
		case !ok:
		case now.Generation < was.Generation || was.Made && !now.Made:
			return fmt.Errorf("volume %s went from generation %d to %d, made %v to %v", was.ID, was.Generation, now.Generation, was.Made, now.Made)
		case now.Reservation != was.Reservation || now.Node != was.Node || now.Host != was.Host || now.SizeBytes != was.SizeBytes:
			return fmt.Errorf("volume %+v became %+v", was, now)
		}
	}
	if _, ok := c.(ClockAdvance); ok {
		if at, waits := v.NextDeadline(); waits && !at.After(v.Clock()) {
			return fmt.Errorf("the clock is at %s and is due again at %s", v.Clock(), at)
		}
	}
	return nil
}

// checkStopped: no worker that leaves is stopped unless its frontend, running
// and asked since, said that no job runs on it, or that jobs do and its time is over.
// One that was powered off for another reason may leave when its host runs it no more, or is lost.
func checkStopped(v *View, before, after *model.Reservation) error {
	for _, n := range after.Nodes {
		o, had := nodeNamed(before, n.Name)
		stopped := func(n *model.Node) bool { return n.LeftIndex != 0 || n.Power.OffCause() == model.OffDrained }
		if !stopped(&n) || had && stopped(o) {
			continue
		}
		front := after.Nodes[0]
		if n.Leaving && n.Power.Off && n.Power.OffCause() != model.OffDrained && !runsOnLivingHost(v, after, &n) {
			continue
		}
		drain, said := v.Object(front.Host, model.KindDrain, nodeID(after.ID, n.Name))
		report, _ := v.HostStatus(front.Host)
		overdue := !n.LeaveBy.IsZero() && !n.LeaveBy.After(v.Clock())
		known := said && (drain.State == model.ObjReady || drain.State == model.ObjWorking && overdue)
		if n.Role == api.RoleFrontend { // it has packed, or has never been ready with this disk
			known, front.State = n.Renewed || said && drain.State == model.ObjReady, model.NodeReady
		}
		if !n.Leaving && n.Renewal == nil || !known || front.State != model.NodeReady || report.Applied < n.LeaveIndex {
			return fmt.Errorf("worker %s of %s was stopped: leaving %v, frontend %s says %+v", n.Name, after.ID, n.Leaving, front.State, drain)
		}
	}
	return nil
}

func runsOnLivingHost(v *View, r *model.Reservation, n *model.Node) bool {
	h, _ := v.Host(n.Host)
	o, reported := v.Object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
	return h.Status == model.HostAlive && reported && o.State != model.ObjOff
}

// checkRenewed: no worker loses its disk for a new one while a job may run on it.
func checkRenewed(v *View, before, after *model.Reservation) error {
	for _, n := range after.Nodes {
		o, had := nodeNamed(before, n.Name)
		if !had || !n.Renewed || o.Renewed || v.forgotten(o.Storage) {
			continue
		}
		if disk, _ := v.Object(o.Location().Server(), model.KindVolume, o.Volume); o.Role == api.RoleFrontend && disk.Missing() {
			continue // it cannot pack what is lost
		}
		front := after.Nodes[0]
		drain, said := v.Object(front.Host, model.KindDrain, nodeID(after.ID, n.Name))
		report, _ := v.HostStatus(front.Host)
		overdue := o.LeaveDue || !o.LeaveBy.IsZero() && !o.LeaveBy.After(v.Clock())
		known := said && (drain.State == model.ObjReady || drain.State == model.ObjWorking && overdue) && front.State == model.NodeReady && report.Applied >= o.LeaveIndex
		store, _ := v.Host(o.Storage)
		host, _ := v.Host(o.Host)
		stranded := store.Status != model.HostAlive && host.Status == model.HostAlive && n.Host == o.Host // it has no disk to run from
		if !o.Power.Off && !stranded && (o.Renewal == nil || !known) {                                    // one that is off has no jobs, and loses it at once
			return fmt.Errorf("worker %s of %s lost its disk: frontend %s says %+v of it", n.Name, after.ID, front.State, drain)
		}
		if _, ok := v.Volume(o.Volume); ok || n.Generation <= o.Generation || n.PrivateIP != o.PrivateIP || n.PrivateMAC != o.PrivateMAC {
			return fmt.Errorf("worker %+v got a new disk as %+v", o, n)
		}
	}
	return nil
}

// checkKept: what is parked, or is to be, keeps its disks until its time is
// over, whatever fails meanwhile; only its owner may have them deleted.
func checkKept(v *View, before, after *model.Reservation, c Command) error {
	kept := before.Kept && (before.State == api.StateParked || before.State == api.StateBooked) ||
		before.State == api.StateEnding && before.Outcome == api.StateParked ||
		before.State == api.StateProvisioning && model.Resumed(before)
	if x, ok := c.(ReservationRelease); !kept || ok && x.ID == before.ID {
		return nil
	}
	if x, ok := c.(ReservationChange); ok && x.ID == before.ID && x.Reinstall {
		return nil
	}
	if before.State == api.StateParked && !before.ParkedUntil.After(v.Clock()) {
		return nil
	}
	if before.State == api.StateBooked && after.State != before.State { // its slot passed, and perhaps its parking
		if after.State == api.StateEnding && !after.ParkedUntil.After(v.Clock()) {
			return nil
		}
	}
	if len(before.Nodes) > 0 {
		if _, gone := v.ForgottenHost(before.Nodes[0].Storage); gone {
			return nil
		}
	}
	for _, n := range before.Nodes {
		if _, gone := v.ForgottenHost(n.Storage); gone || n.Leaving {
			continue
		}
		if x, ok := c.(ReservationChange); ok && x.ID == before.ID && !slices.ContainsFunc(x.Nodes, func(o model.Node) bool { return o.Name == n.Name }) {
			continue // its owner has removed the worker
		}
		if _, ok := v.Volume(n.Volume); !ok && n.Volume != "" {
			return fmt.Errorf("the disk of %s/%s, kept until %s, is gone after %T: it was %s and is %s", before.ID, n.Name,
				before.ParkedUntil, c, before.State, after.State)
		}
	}
	if !after.Live() || after.State == api.StateEnding && after.Outcome != api.StateParked {
		if before.State == api.StateEnding { // parked and over at once
			return nil
		}
		return fmt.Errorf("reservation %s, kept until %s, went from %s to %s", before.ID, before.ParkedUntil, before.State, after.State)
	}
	return nil
}
