package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// RebootExpected is how long a server is expected to take from its order until it is checked.
	RebootExpected = 10 * time.Minute
	// rebootSlack is kept free beside that in a gap between two slots.
	rebootSlack = 20 * time.Minute
	// settleMax is how long a reboot waits for a node that boots or changes. Then the node counts as one that cannot migrate.
	settleMax = 15 * time.Minute
)

// RebootOutlook says when a host can reboot, and who notices. Clusters are named as PROJECT/NAME.
type RebootOutlook struct {
	Turn                       model.RebootTurn
	Migrates, Pauses, Restarts []string
	// Waits says why the turn is a gap between two slots.
	Waits string
	// Unsettled names something that will soon be over, and that the drain should wait for.
	Unsettled string
	// StuckDisks says that the host waits for disks that cannot move.
	StuckDisks bool
	// Announce are the nodes that may be powered off in the turn.
	Announce []model.NodeName
	// JobsUntil is the time limit of a job on one of them, if that is after the start of the turn.
	JobsUntil time.Time
}

// End returns when the host is expected to be done.
func (o *RebootOutlook) End() time.Time {
	return latest(o.Turn.Start, o.JobsUntil).Add(o.Turn.End.Sub(o.Turn.Start))
}

// hostUse is what a reboot does to one node that uses the host.
type hostUse struct {
	cluster   string
	node      model.NodeName
	here      bool // the node itself runs on the host
	jobsUntil time.Time
	effect    rebootEffect
	why       string
	until     time.Time // when the node is gone
}

type rebootEffect int

const (
	effectMigrates rebootEffect = iota
	effectPauses
	effectUnsettled
	effectRestarts
	effectStuckDisk
)

// RebootImpact is what the reboot of a host would do to its nodes, and how long it would take. Computing it takes the
// plan of a drain. It depends neither on the time of the turn nor on the notice, so one request can use it for several outlooks.
type RebootImpact struct {
	uses   []hostUse
	length time.Duration
}

// RebootImpact returns the impact of a host's reboot on the present state. h.Reboot has the operator's choices.
func (p *Planner) RebootImpact(h model.Host, now time.Time) RebootImpact {
	h = drainingForReboot(h)
	length := RebootExpected + rebootCopyTime(p.state.View(), &h)
	return RebootImpact{uses: p.usesOf(h, now), length: length.Round(time.Minute)}
}

// RebootOutlook finds the first turn of a host from a time on. h.Reboot has the operator's choices, and fixed are
// the turns of other hosts that it must keep clear of. The turn may miss the deadline.
func (p *Planner) RebootOutlook(h model.Host, impact RebootImpact, from time.Time, fixed []model.RebootTurn, now time.Time) RebootOutlook {
	v, uses, length := p.state.View(), impact.uses, impact.length
	h = drainingForReboot(h)
	from = latest(from, h.Reboot.NotBefore)
	soon := firstTurn(h.Reboot, from, length, nil)

	var out RebootOutlook
	free := soon.Start
	for _, use := range uses {
		if use.effect >= effectRestarts && use.until.After(soon.Start) {
			out.StuckDisks = out.StuckDisks || use.effect == effectStuckDisk
			if use.until.After(free) {
				free, out.Waits = use.until, use.why
			}
		}
	}
	maintenances := otherMaintenances(&h)
	out.Turn = soon
	if out.Waits = cmp.Or(out.Waits, p.whyNotNow(h, soon, maintenances, now)); out.Waits != "" {
		out.Turn = firstTurn(h.Reboot, free, length+rebootSlack, slices.Concat(fixed, maintenances, bookedSlots(v, h.ID)))
		out.Turn.Reserved = true
	}
	restarts := restartPlan{h: &h, uses: uses, from: from, now: now, length: length, fixed: fixed}
	gapIsTooLate := out.Turn.Reserved && !h.Reboot.Deadline.IsZero() && out.Turn.End.After(h.Reboot.Deadline)
	switch {
	case out.StuckDisks:
	case len(restarts.announced()) > 0:
		p.useRestartTurn(&out, restarts, restarts.announcedTurn())
	case gapIsTooLate:
		p.useRestartTurn(&out, restarts, restarts.newTurn())
	}
	out.addUses(uses)
	return out
}

func (p *Planner) useRestartTurn(out *RebootOutlook, restarts restartPlan, turn model.RebootTurn) {
	out.Turn, out.Waits = turn, ""
	out.Turn.Restarts = true
	out.Unsettled = p.whyNotNow(*restarts.h, turn, otherMaintenances(restarts.h), restarts.now)
	uses := restarts.restarting(turn.Start)
	for _, use := range uses {
		out.Announce = append(out.Announce, use.node)
	}
	if end := lastJobEnd(uses); end.After(turn.Start) {
		out.JobsUntil = end
	}
}

// whyNotNow names a maintenance in a turn, or a booking that begins in it and has no room on other hosts.
func (p *Planner) whyNotNow(h model.Host, turn model.RebootTurn, maintenances []model.RebootTurn, now time.Time) string {
	if slices.ContainsFunc(maintenances, turn.Overlaps) {
		return "the host has another maintenance"
	}
	if _, stays, _ := p.Maintenance(h, turn.Start, turn.End, now); len(stays) > 0 {
		return stays[0] + " is about to begin there"
	}
	return ""
}

// addUses names the clusters that still use the host at its turn.
func (o *RebootOutlook) addUses(uses []hostUse) {
	for _, use := range uses {
		if !use.until.After(o.Turn.Start) {
			continue
		}
		clusters := &o.Migrates
		switch {
		case use.effect == effectRestarts, slices.Contains(o.Announce, use.node):
			clusters = &o.Restarts
		case use.effect == effectPauses:
			clusters = &o.Pauses
		case use.effect == effectUnsettled:
			o.Unsettled = use.why
		}
		if !slices.Contains(*clusters, use.cluster) {
			*clusters = append(*clusters, use.cluster)
		}
	}
	o.Migrates = slices.DeleteFunc(o.Migrates, func(cluster string) bool { return slices.Contains(o.Restarts, cluster) })
}

// drainingForReboot returns a host as it is just before the drain for its reboot.
func drainingForReboot(h model.Host) model.Host {
	h.Reboot = new(*h.Reboot)
	h.Reboot.State = api.RebootDraining
	h.KeepCordonsOf(&model.Host{})
	return h
}

// usesOf returns what the reboot of a host would do now to each node that uses it.
func (p *Planner) usesOf(h model.Host, now time.Time) (uses []hostUse) {
	v := p.state.View()
	drain, stuck := p.drainOf(h, now)
	fates := fatesIn(drain)
	for r, n := range v.NodesUsing(h.ID) {
		use := hostUse{cluster: refOf(r), until: latest(cmp.Or(n.Until, r.End.Add(r.Grace)), now).Add(model.Turnaround)}
		node, fate := n.Name+" of "+use.cluster, fates[nodeRef{use.cluster, n.Name}]
		elsewhere := n.Host != h.ID
		use.node, use.here, use.jobsUntil = r.NameOf(n), !elsewhere && r.Running(), v.JobsUntil(r, n)
		switch {
		case !r.Running():
			use.effect, use.why = effectUnsettled, use.cluster+" is ending"
		case elsewhere && h.Reboot.Disks == api.RebootDisksPause:
			use.effect = effectPauses
		case elsewhere && !disksLeave(v, stuck, r, n):
			use.effect, use.why = effectStuckDisk, "a disk of "+node+" cannot move to another store"
		case elsewhere, fate.Moves && fate.Live:
			use.effect = effectMigrates
		case migratesOnceSettled(v, n, now) && !lacksRoom(v, n, fate):
			use.effect, use.why = effectUnsettled, node+" is "+n.State
		default:
			use.effect, use.why = effectRestarts, node+" cannot migrate"
			if why := cmp.Or(v.WhyNotLive(n), fate.Why); why != "" {
				use.why = fmt.Sprintf("%s (%s)", use.why, why)
			}
		}
		uses = append(uses, use)
	}
	return uses
}

// fatesIn returns what a drain does to each node of a host, by the cluster's PROJECT/NAME.
func fatesIn(drain api.Drain) map[nodeRef]api.DrainNode {
	fates := map[nodeRef]api.DrainNode{}
	for _, n := range drain.Nodes {
		fates[nodeRef{n.Cluster, n.Node}] = n
	}
	return fates
}

// lacksRoom reports whether a node with this fate stays although nothing about itself keeps it from leaving.
func lacksRoom(v *fsm.View, n *model.Node, fate api.DrainNode) bool {
	return !fate.Moves && v.EvictRefusedAfterDisks(n) == ""
}

// migratesOnceSettled reports whether a node has lately begun to boot or stop, and could migrate if it were ready.
func migratesOnceSettled(v *fsm.View, n *model.Node, now time.Time) bool {
	if n.State == model.NodeReady || now.Sub(n.Since) > settleMax {
		return false
	}
	ready := *n
	ready.SetState(model.NodeReady, "", now)
	return v.MovesLive(&ready)
}

// disksForReboot returns those of a host's disks that have to leave for its reboot. A disk that no node uses stays. A
// node cannot migrate away from its disk, so the disks of the host's own nodes move even if the others stay.
func disksForReboot(v *fsm.View, h *model.Host, disks []diskToMove) []diskToMove {
	if h.Reboot.State != api.RebootDraining {
		return nil
	}
	leave := map[nodeRef]bool{}
	for r, n := range v.NodesUsing(h.ID) {
		if n.Host == h.ID {
			leave[nodeRef{r.ID, n.Name}] = mayFollowItsDisks(v, n) && !h.LeavesAlone(r.NameOf(n))
		} else {
			leave[nodeRef{r.ID, n.Name}] = h.Reboot.Disks == api.RebootDisksMove
		}
	}
	return slices.DeleteFunc(disks, func(disk diskToMove) bool {
		if volume, ok := v.DataVolume(disk.move.Volume); ok {
			return !leave[nodeRef{volume.Reservation, api.FrontendName}]
		}
		return !leave[nodeRef{disk.move.Reservation, disk.move.Node}]
	})
}

func mayFollowItsDisks(v *fsm.View, n *model.Node) bool {
	return !n.Evict && !n.LocalDisk && v.EvictRefusedAfterDisks(n) == ""
}

// OnlyStopsAreLeft reports whether a draining host has nodes that RebootStopNodes would stop, and all else has moved.
// A frontend that stopped earlier could not say when its other workers are idle.
func (p *Planner) OnlyStopsAreLeft(h model.Host, now time.Time) bool {
	v, inv := p.snapshot()
	stops := false
	for r, n := range v.NodesUsing(h.ID) {
		switch {
		case n.Host != h.ID && h.Reboot.Disks == api.RebootDisksMove:
			return false
		case n.Host != h.ID:
		case r.Running() && fsm.MayStopForReboot(n) && h.Reboot.MayStop(r.NameOf(n)):
			stops = true
		case !n.Evict || v.MovesLive(n):
			return false
		}
	}
	disks, _ := disksOn(v, lazyDrainStart(v, inv, &h, now), &h, now)
	return stops && !slices.ContainsFunc(disks, func(d api.DrainDisks) bool { return d.Moves })
}

// otherMaintenances returns the times of a host's maintenances, without that of its reboot.
func otherMaintenances(h *model.Host) (times []model.RebootTurn) {
	for _, m := range h.Maintenance {
		if !m.Reboot {
			times = append(times, model.RebootTurn{Start: m.Start, End: m.End})
		}
	}
	return times
}

// bookedSlots returns the times for which a host is promised to clusters that have not begun.
func bookedSlots(v *fsm.View, host string) (times []model.RebootTurn) {
	for r := range v.EachReservationOn(host) {
		if r.State == api.StateBooked {
			times = append(times, model.RebootTurn{Start: r.Provision, End: model.HeldUntil(r)})
		}
	}
	return times
}
