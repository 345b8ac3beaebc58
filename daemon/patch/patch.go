package patch

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

const (
	// answerWait is how long a node has to say what was added to it.
	answerWait = 5 * time.Minute
	// answerLife is how long that answer counts.
	answerLife = 10 * time.Minute
	// buildsWait lets the images of all nodes with logins be built before a restart is announced, so that one mail names them all.
	buildsWait = 30 * time.Minute
	// backWithin is how long a node may take to be ready on its new disk. That allows for two restarts of a stalled boot.
	backWithin = 3 * model.StallAfter
)

// Next asks for the next step that brings a cluster its updates. The error of the plan is plan.ErrNothingToDo if there
// is none.
func Next(planner *plan.Planner, reservation string, trials *Trials) plan.Ask {
	return plan.Decide(func(v *fsm.View, now time.Time) (fsm.Command, error) {
		r, ok := v.Reservation(reservation)
		if !ok || !Applies(v, &r) {
			return nil, plan.ErrNothingToDo
		}
		p := &patcher{planner: planner, now: now, v: v, r: &r, pace: v.PatchPace(), trials: trials, was: &r.Patching}
		return p.step()
	})
}

// patcher works out one step of one cluster.
type patcher struct {
	planner *plan.Planner
	now     time.Time
	v       *fsm.View
	r       *model.Reservation
	pace    model.PatchPace
	trials  *Trials
	was     *model.Patching
	next    model.Patching
	behind  []laggard // in the order of the nodes
	// notBack are the nodes that have not come back from their new disks. The cluster's renewals stop for them.
	notBack []*model.Node
	// needsFailed says that a node needs an edition which has failed in some cluster.
	needsFailed bool
	why         string // see fsm.PatchStep
}

// laggard is a node that lacks updates, and whose slot lasts beyond their deadline.
type laggard struct {
	*model.Node
	deadline time.Time
	// due says that it is time to renew a worker, or to announce the restart of a node with logins.
	due    bool
	exempt api.PatchCause // why vcn leaves it as it is
	image  string         // of its new disk; empty while there is none to be had
}

// step returns the command that records the next step.
func (p *patcher) step() (fsm.Command, error) {
	p.findLaggards()
	p.keepRenewals()
	p.planRestart(p.planDrops())
	p.planTurns()
	slices.SortFunc(p.next.Turns, func(a, b model.PatchTurn) int { return cmp.Compare(a.Node, b.Node) })
	p.planWarnings()
	if reflect.DeepEqual(p.next, p.r.Patching) {
		return nil, plan.ErrNothingToDo
	}
	cmd := fsm.PatchStep{ID: p.r.ID, Modified: p.r.Modified, Patching: p.next, Why: p.why}
	if front := &p.r.Nodes[0]; p.next.Cleared(front) && !p.was.Cleared(front) {
		disks, err := plan.NewDisks(p.r.ID, []string{front.Name})
		if err != nil {
			return nil, err
		}
		cmd.Disk = disks[0].Disk
	}
	return cmd, nil
}

// Applies reports whether the policy patchWithin applies to a cluster now.
func Applies(v *fsm.View, r *model.Reservation) bool {
	usable := r.State == api.StateReady || r.State == api.StateActive
	return usable && !r.OnDemand() && v.PatchPace().Within > 0
}

func (p *patcher) findLaggards() {
	exempt, announces := p.exemptions(), false
	var forKernel []int
	for i := range p.r.Nodes {
		n := &p.r.Nodes[i]
		updates := p.v.Updates(n)
		if updates.Count() == 0 || n.Leaving {
			continue
		}
		l := laggard{Node: n, deadline: p.pace.Deadline(updates.Since, p.r.ReadyAt), exempt: exempt(n)}
		if !l.deadline.Before(p.r.End) {
			continue
		}
		l.due = !p.now.Before(l.deadline.Add(-p.pace.Lead()))
		if n.HasLogins() && updates.Kernel { // all else may still arrive in place
			announces = announces || p.now.Sub(updates.Since) >= min(p.pace.Check(), buildsWait)
			forKernel = append(forKernel, len(p.behind))
		}
		if image, ok := p.v.NextImage(p.r, n); ok {
			l.image, p.needsFailed = image, p.needsFailed || p.trials.hasFailed(trial{p.r.Project, image})
		}
		p.behind = append(p.behind, l)
	}
	for _, i := range forKernel {
		p.behind[i].due = p.behind[i].due || announces
	}
}

// exemptions returns a function that says why vcn does not renew a node by itself, or returns "".
func (p *patcher) exemptions() func(*model.Node) api.PatchCause {
	r, catalog := p.r, p.planner.Catalog(p.r.Project)
	return func(n *model.Node) api.PatchCause {
		rolls, _ := p.v.Software(r, n)
		isFrontend := n.Role == api.RoleFrontend
		switch {
		case !catalog.HasAbility(rolls, guestapi.Inventory):
			return api.PatchOldRolls
		case isFrontend && p.planner.FrontendStays(p.v, r) != "":
			return api.PatchFrontendStays
		case isFrontend && r.HasOpenRun():
			return api.PatchRun
		case n.Netboot:
			return api.PatchNetboot
		case n.Power.OffCause() == model.OffByOwner || r.Nodes[0].Power.OffCause() == model.OffByOwner:
			return api.PatchStopped
		case r.AloneKeepsScratch(n):
			return api.PatchScratch
		case p.cannotKeep(n) != "":
			return api.PatchOldDisk
		}
		return ""
	}
}

// cannotKeep says why the old disk of a node could not be kept, or returns "". A renewal that has begun goes on.
func (p *patcher) cannotKeep(n *model.Node) string {
	if p.was.Cleared(n) {
		return ""
	}
	if unkept := p.planner.UnkeptDisks(p.r, []*model.Node{n}, p.now); len(unkept) > 0 {
		return unkept[0].Why
	}
	return ""
}

func (p *patcher) node(name string) *model.Node {
	if i := slices.IndexFunc(p.r.Nodes, func(n model.Node) bool { return n.Name == name }); i >= 0 {
		return &p.r.Nodes[i]
	}
	return nil
}

// isHeld reports whether the cluster has to wait because new disks have failed, here or elsewhere. Its images share their
// packages, so one that has failed holds all nodes.
func (p *patcher) isHeld() bool { return len(p.notBack) > 0 || p.needsFailed }

// unread reports whether an interruption of the site has taken the notice of something that is announced.
func (p *patcher) unread(told, due time.Time) bool {
	notice := p.pace.Notice()
	return slices.ContainsFunc(p.v.Interruptions(), func(gap model.Gap) bool {
		if isRestore := gap.From.IsZero(); isRestore {
			return gap.To.After(told)
		}
		matters := gap.To.Sub(latest(gap.From, told)) > notice/10
		hadNotice := !gap.From.Before(told.Add(notice))
		return gap.To.After(told) && matters && !hadNotice && due.Before(gap.To.Add(notice))
	})
}

// afterNotice returns the earliest time of what is announced now.
func (p *patcher) afterNotice() time.Time {
	return p.now.Add(p.pace.Notice() + time.Second).Truncate(time.Second).UTC()
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
