package control

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// rebootEvery is how often the leader looks at a plan although the state does not change.
	rebootEvery = 20 * time.Second

	// A reboot fails after these times. A drain has rebootDrainFactor times the estimate of the host's whole turn.
	rebootUnsafeMax   = 30 * time.Minute
	rebootDrainFactor = 3
	rebootCommandMax  = time.Minute
	rebootDownMax     = 20 * time.Minute
	rebootCheckMax    = 5 * time.Minute
	// rebootTermMin is how long a leader is in office before it lets a time run out. Hosts could tell nobody while none led.
	rebootTermMin = 2 * time.Minute
	// rebootHealthyFor is how long a host must stay healthy. Meanwhile nodes find their disks, and a voter catches up.
	rebootHealthyFor = 20 * time.Second
)

// rebootTask takes the hosts of the plan of reboots through their steps. The plan is in the state, so a new leader only
// begins its own waits anew.
type rebootTask struct {
	c            *Control
	unsafeSince  time.Time // since when the site cannot spare the next host
	healthySince time.Time // since when the host that is checked has been healthy
	underWay     bool      // in the last round
	firstTurn    time.Time // of the pending hosts in the last round; zero without any
}

func (t *rebootTask) wakes(v *fsm.View, last lastRound) time.Duration {
	nextLook := time.Until(last.ended.Add(rebootEvery))
	switch {
	case t.firstTurn.IsZero():
		return onHosts(v, last)
	case t.underWay:
		return min(onAnyChange(v, last), nextLook)
	}
	return min(onHosts(v, last), max(t.firstTurn.Sub(t.c.now()), nextLook))
}

func (t *rebootTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	pending := slices.DeleteFunc(v.RebootHosts(), func(h model.Host) bool { return !h.Reboot.State.Pending() })
	if len(pending) == 0 {
		*t = rebootTask{c: t.c}
		return Next{}, nil
	}
	var cmd fsm.Command
	next := Next{Rest: time.Second, Poll: rebootEvery}
	i := slices.IndexFunc(pending, func(h model.Host) bool { return h.Reboot.State.UnderWay() })
	t.underWay, t.firstTurn = i >= 0, pending[0].Reboot.Turn.Start
	if t.underWay {
		cmd = t.nextStep(ctx, v, &pending[i])
	} else {
		cmd = t.nextTurn(ctx, v, pending)
	}
	if cmd == nil {
		return next, nil
	}
	t.healthySince = time.Time{}
	if _, err := t.c.apply(ctx, cmd); err != nil && !plan.Stale(err) {
		return next, err
	}
	return next, nil
}

// nextTurn returns the command that begins or moves the turn of a waiting host, or nil. A host does not wait for its gap if
// it has become free earlier.
func (t *rebootTask) nextTurn(ctx context.Context, v *fsm.View, waiting []model.Host) fsm.Command {
	now := t.c.now()
	unsafeSince := cmp.Or(t.unsafeSince, now)
	t.unsafeSince = time.Time{}
	for i := range waiting {
		h := &waiting[i]
		fixed := fixedTurnsOfOthers(waiting, h)
		outlook := t.c.planner.RebootOutlook(*h, t.c.planner.RebootImpact(*h, now), now, fixed, now)
		had, turn := h.Reboot.Turn, outlook.Turn
		hasGap := had.Reserved && now.Before(had.Start.Add(model.Turnaround))
		inOwnTurn := h.Reboot.HasFixedTurn() && !now.Before(had.Start)
		switch {
		case !h.Reboot.Deadline.IsZero() && now.After(h.Reboot.Deadline):
			return rebootFailure(h, strings.TrimSuffix("its turn has not come before the deadline: "+t.c.cephAnswers.last(h).refusal, ": "))
		case hasGap && (turn.Reserved || turn.Restarts):
			continue
		case turn.Reserved && missesDeadline(h, turn):
			return rebootFailure(h, "it cannot be emptied before the deadline: "+outlook.Waits)
		case turn.Restarts && turn.Start.After(h.Reboot.Deadline):
			return rebootFailure(h, "a maintenance, or the hours of the day, leave it no turn before the deadline")
		case turn.Reserved:
			return rebootLater(h, turn, nil)
		case ownersNeedNews(h.Reboot, outlook, now):
			return rebootLater(h, turn, outlook.Announce)
		case turn.Start.After(now), outlook.Unsettled != "", underOtherMaintenance(v, h, now):
			continue
		case !inOwnTurn && slices.ContainsFunc(fixed, turn.Overlaps):
			continue
		}
		why := t.c.whyUnsafe(v, h)
		if why == "" {
			why = t.c.whyCephNeeds(ctx, h)
			if why != "" && !h.Reboot.Deadline.IsZero() {
				continue // Ceph may copy for hours, and the host is in service meanwhile
			}
		}
		if why == "" {
			t.unsafeSince = time.Time{}
			step := rebootStep(h, api.RebootDraining)
			step.Turn, step.Staying = turn, t.c.planner.StayingForReboot(*h, now)
			return step
		}
		if now.Sub(unsafeSince) > rebootUnsafeMax {
			return rebootFailure(h, "it could not begin: "+why)
		}
		t.unsafeSince = unsafeSince
	}
	return nil
}

// ownersNeedNews reports whether other nodes restart than were announced, or at a later time.
func ownersNeedNews(reboot *model.Reboot, outlook plan.RebootOutlook, now time.Time) bool {
	if !reboot.Announces {
		return false
	}
	if len(outlook.Announce) == 0 {
		return len(reboot.Announced) > 0 // they have gone, and the turn is no longer fixed
	}
	more := slices.ContainsFunc(outlook.Announce, func(node model.NodeName) bool { return !reboot.MayStop(node) })
	return more || outlook.Turn.Start.After(model.Latest(reboot.Turn.Start, now))
}

// fixedTurnsOfOthers returns the gaps that the calendar keeps free for the other hosts, and their announced turns.
func fixedTurnsOfOthers(waiting []model.Host, h *model.Host) (turns []model.RebootTurn) {
	for _, other := range waiting {
		if other.ID != h.ID && other.Reboot.HasFixedTurn() {
			turns = append(turns, other.Reboot.Turn)
		}
	}
	return turns
}

// underOtherMaintenance reports whether a maintenance that is no reboot has, or is about to get, a host.
func underOtherMaintenance(v *fsm.View, h *model.Host, now time.Time) bool {
	return len(maintenancesNow(v, h, now)) > 0
}

// nextStep returns the next command for the host that is under way, or nil.
func (t *rebootTask) nextStep(ctx context.Context, v *fsm.View, h *model.Host) fsm.Command {
	waitsFor := t.c.rebootWaitsFor(v, h)
	switch h.Reboot.State {
	case api.RebootDraining:
		return t.stepAfterDrain(ctx, v, h, waitsFor)
	case api.RebootRebooting:
		return t.stepAfterOrder(v, h, waitsFor)
	}
	return t.stepAfterCheck(h, waitsFor)
}

func (t *rebootTask) stepAfterDrain(ctx context.Context, v *fsm.View, h *model.Host, waitsFor string) fsm.Command {
	now, turn := t.c.now(), h.Reboot.Turn
	length := turn.End.Sub(turn.Start)
	limit := turn.Start.Add(rebootDrainFactor * length)
	if turn.Restarts { // jobs may take their time
		limit = h.Reboot.Deadline
	}
	afterHours := h.Reboot.Hours.Next(now, 0, plan.Zone(h.Reboot.Zone)).After(now)
	switch {
	case underOtherMaintenance(v, h, now), turn.Restarts && afterHours && waitsFor != "":
		return rebootLater(h, model.RebootTurn{Start: now, End: now.Add(length), Restarts: turn.Restarts}, h.Reboot.Announced)
	case !h.MustBeEmpty():
		return rebootFailure(h, "an operator has ended its drain")
	case waitsFor == "":
		return t.ifCephAgrees(ctx, h, limit, rebootStep(h, api.RebootRebooting))
	case t.isOver(limit):
		return rebootFailure(h, "it was not ready to reboot in time: "+waitsFor)
	case turn.Restarts && t.c.planner.OnlyStopsAreLeft(*h, now):
		return t.ifCephAgrees(ctx, h, limit, fsm.RebootStopNodes{Host: h.ID, Index: h.Reboot.Index})
	}
	return t.stepForStranded(h)
}

// ifCephAgrees returns a step of a drained host if Ceph can spare its daemons now. Nodes may be off meanwhile, so a
// deadline does not lengthen this wait.
func (t *rebootTask) ifCephAgrees(ctx context.Context, h *model.Host, limit time.Time, step fsm.Command) fsm.Command {
	why := t.c.whyCephNeeds(ctx, h)
	if why == "" {
		t.unsafeSince = time.Time{}
		return step
	}
	t.unsafeSince = cmp.Or(t.unsafeSince, t.c.now())
	if t.isOver(model.Earliest(limit, t.unsafeSince.Add(rebootUnsafeMax))) {
		return rebootFailure(h, "it was not ready to reboot in time: "+why)
	}
	return nil
}

// stepForStranded returns the step for nodes that have not migrated as expected, or nil. With a deadline their restart is
// announced. Without one they must not restart, so a failed migration ends the plan.
func (t *rebootTask) stepForStranded(h *model.Host) fsm.Command {
	now, reboot := t.c.now(), h.Reboot
	stranded := t.c.planner.StrandedOn(*h, now)
	if len(stranded) == 0 {
		return nil
	}
	if reboot.Deadline.IsZero() {
		if i := slices.IndexFunc(stranded, func(s plan.Stranded) bool { return s.Failed }); i >= 0 {
			return rebootFailure(h, stranded[i].Text+" could not migrate, and goes on where it is; only a plan with a deadline restarts nodes")
		}
		return nil
	}
	announced := slices.Clone(reboot.Announced)
	for _, s := range stranded {
		announced = append(announced, s.Node)
	}
	length := reboot.Turn.End.Sub(reboot.Turn.Start)
	start := reboot.Hours.Next(now.Add(plan.LateNotice(reboot, now)), length, plan.Zone(reboot.Zone))
	return rebootLater(h, model.RebootTurn{Start: start, End: start.Add(length), Restarts: true}, announced)
}

func (t *rebootTask) stepAfterOrder(v *fsm.View, h *model.Host, waitsFor string) fsm.Command {
	// A shutdown may kill the command that has begun it, so its failure counts only while the host stays up.
	stayedUp := h.Status == model.HostAlive && h.StatusSince.Before(h.Reboot.Since) && t.c.membersByID()[h.ID].staysUp()
	switch {
	case waitsFor == "":
		return rebootStep(h, api.RebootChecking)
	case stayedUp && rebootReport(v, h).State == model.ObjFailed:
		if t.isOver(h.Reboot.Since.Add(rebootCommandMax)) {
			return rebootFailure(h, waitsFor)
		}
	case t.isOver(h.Reboot.Since.Add(rebootDownMax)):
		return rebootFailure(h, "it is not back after "+api.FormatDuration(rebootDownMax)+": "+waitsFor)
	}
	return nil
}

func (t *rebootTask) stepAfterCheck(h *model.Host, fault string) fsm.Command {
	if fault != "" {
		t.healthySince = time.Time{}
		if t.isOver(h.Reboot.Since.Add(rebootCheckMax)) {
			return rebootFailure(h, "it is back, but not healthy: "+fault)
		}
		return nil
	}
	t.healthySince = cmp.Or(t.healthySince, time.Now())
	if time.Since(t.healthySince) < rebootHealthyFor {
		return nil
	}
	done := rebootStep(h, api.RebootDone)
	done.Message = "it runs kernel " + h.Boot.Kernel
	if h.Boot.PendingKernel != "" {
		done.Message += ", although " + h.Boot.PendingKernel + " is installed"
	}
	return done
}

func (t *rebootTask) isOver(limit time.Time) bool {
	return t.c.now().After(limit) && t.c.leases.termAge() >= rebootTermMin
}

func rebootStep(h *model.Host, to api.RebootState) fsm.RebootStep {
	return fsm.RebootStep{Host: h.ID, Index: h.Reboot.Index, To: to}
}

// rebootLater lets a host wait for another turn, in which some nodes restart.
func rebootLater(h *model.Host, turn model.RebootTurn, announced []model.NodeName) fsm.RebootStep {
	step := rebootStep(h, api.RebootWaiting)
	step.Turn, step.Announced = turn, announced
	return step
}

func rebootFailure(h *model.Host, why string) fsm.RebootStep {
	step := rebootStep(h, api.RebootFailed)
	step.Message = why
	return step
}
