package patch

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// keepRenewals keeps the turns of the nodes that are cleared, until they are back. One that does not come back gets
// another disk as soon as there is a later edition.
func (p *patcher) keepRenewals() {
	for _, turn := range p.was.Turns {
		n := p.node(turn.Node)
		switch {
		case n == nil || !turn.Cleared:
			continue
		case n.Volume == turn.Disk:
			if !p.isUnderWay(n, &turn) {
				continue
			}
		case !n.Renewed:
			continue
		case turn.Booting.IsZero():
			turn.Booting = p.now.UTC()
		case isOverdue(p.v, &turn, p.now):
			p.notBack = append(p.notBack, n)
			isTaken := n.Drains() || n.Queued != nil
			if _, hasLater := p.v.NextImage(p.r, n); hasLater && !isTaken {
				turn = model.PatchTurn{NodeDisk: n.NodeDisk(), Asked: p.now.UTC(), Cleared: true}
			}
		}
		p.next.Turns = append(p.next.Turns, turn)
	}
}

// isUnderWay reports whether a cleared node still is to lose its disk. A worker that is not off by the time that its answer is
// old begins anew.
func (p *patcher) isUnderWay(n *model.Node, turn *model.PatchTurn) bool {
	if n.ForRollout() && !n.Power.Off {
		return p.now.Sub(turn.Asked) < answerLife
	}
	return n.Leaving || n.Renewal != nil || n.Queued != nil
}

// turnPlan counts the workers that take no jobs for their updates.
type turnPlan struct {
	*patcher
	jobsUntil map[string]time.Time
	busy      []string
	// share is a quarter of the workers. So many may be away, and so many may be drained while their jobs run.
	share, workers       int
	away, draining, free int // free: drained, and not known to be busy
	// scratchMoves says that a node hands over its files of /scratch, or cannot take any.
	scratchMoves bool
}

// planTurns drains the workers whose turn has come, and takes each idle node a step towards its new disk.
func (p *patcher) planTurns() {
	if p.r.Nodes[0].State != model.NodeReady || p.r.Nodes[0].Renews() {
		p.keepDrains()
		return
	}
	t := &turnPlan{patcher: p, jobsUntil: p.v.Workers(p.r).Until, busy: p.v.Queue(p.r).Busy}
	for i := 1; i < len(p.r.Nodes); i++ {
		n := &p.r.Nodes[i]
		if !n.HasLogins() {
			t.workers++
		}
		if moves := n.Drains() || n.Renewed; moves && p.r.KeepsScratch(n) {
			t.scratchMoves = true
		}
		if p.isAway(n) {
			t.away++
		}
	}
	t.share = max(t.workers/4, 1)
	for _, l := range t.candidates() {
		if turn := p.was.Turn(l.Node); turn != nil && !turn.Cleared {
			t.advance(l, *turn)
		} else if turn == nil && t.mayBegin(l) {
			t.advance(l, model.PatchTurn{NodeDisk: l.NodeDisk()})
		}
	}
}

// isAway reports whether a worker is about to lose its disk, or will soon be back with a new one.
func (p *patcher) isAway(n *model.Node) bool {
	if turn := p.next.Turn(n); turn != nil && turn.Cleared {
		return p.now.Sub(turn.Asked) < backWithin
	}
	if n.Renewed && !isStuck(n, p.now) {
		return true
	}
	return p.next.Renews(n)
}

// keepDrains keeps workers drained while their frontend is away, so that they take no long job when it is back.
func (p *patcher) keepDrains() {
	for i := range p.behind {
		l := &p.behind[i]
		if turn := p.was.Turn(l.Node); turn != nil && !turn.Cleared && !l.HasLogins() && p.mayHaveTurn(l) {
			p.next.Turns = append(p.next.Turns, model.PatchTurn{NodeDisk: turn.NodeDisk, Index: turn.Index})
		}
	}
}

// mayHaveTurn reports whether nothing but other nodes keeps a node from its new disk.
func (p *patcher) mayHaveTurn(l *laggard) bool {
	restart, drop := &p.next.Restart, p.next.Drop(l.Node)
	host, _ := p.v.Host(l.Host)
	switch {
	case l.exempt != "", l.image == "", p.isHeld():
		return false
	case l.State != model.NodeReady, l.Operation().Kind != model.OpNone, host.RebootState().UnderWay():
		return false
	case !p.next.MayDrop(l.Node, p.additions(l.Node), p.now), drop.Unknown && drop.From.After(p.now):
		return false
	case l.HasLogins():
		return slices.Contains(restart.Nodes, l.NodeDisk()) && !restart.At.After(p.now)
	}
	return l.due
}

// candidates returns the nodes that may have a turn: first those that were asked, then others with a turn, and of each kind
// the idle ones, and those whose jobs end first. The frontend comes last, since the others need it.
func (t *turnPlan) candidates() (out []*laggard) {
	for i := range t.behind {
		if l := &t.behind[i]; t.mayHaveTurn(l) {
			out = append(out, l)
		}
	}
	rank := func(l *laggard) int {
		switch turn := t.was.Turn(l.Node); {
		case turn != nil && !turn.Asked.IsZero():
			return 0
		case l.Role == api.RoleFrontend:
			return 4
		case turn != nil:
			return 1
		case !t.isBusy(l):
			return 2
		}
		return 3
	}
	slices.SortStableFunc(out, func(a, b *laggard) int {
		if by := rank(a) - rank(b); by != 0 {
			return by
		}
		return t.jobsUntil[a.Name].Compare(t.jobsUntil[b.Name])
	})
	return out
}

// isBusy reports whether a worker had a job when its scheduler last spoke. Not all schedulers say it.
func (t *turnPlan) isBusy(l *laggard) bool {
	return !t.jobsUntil[l.Name].IsZero() || slices.Contains(t.busy, l.Name)
}

// isLastCall reports whether one more job on a worker could outlast its deadline. The next job may be as long as the longest
// that runs in the cluster, and at least as long as the notice.
func (t *turnPlan) isLastCall(l *laggard) bool {
	ends := t.now.Add(t.pace.Notice())
	for _, until := range t.jobsUntil {
		ends = latest(ends, until)
	}
	return !ends.Add(t.pace.Slack()).Before(l.deadline)
}

// mayBegin reports whether one more node may be drained.
func (t *turnPlan) mayBegin(l *laggard) bool {
	switch {
	case t.r.KeepsScratch(l.Node):
		return !t.scratchMoves
	case l.HasLogins():
		return true
	case t.isBusy(l):
		return t.draining < t.share || t.isLastCall(l)
	}
	hasRoom := t.draining+t.free+t.away < 2*t.share || t.isLastCall(l)
	return hasRoom && t.free+t.away < t.awayMax(l)
}

// awayMax returns how many workers may be without their disks at once. Near the deadline it is half of them.
func (t *turnPlan) awayMax(l *laggard) int {
	if t.now.Before(l.deadline.Add(-t.pace.Notice())) {
		return t.share
	}
	return 2 * t.share
}

// advance keeps a node's turn, and takes it a step further if the node is idle.
func (t *turnPlan) advance(l *laggard, turn model.PatchTurn) {
	idle, known := t.isIdle(l, &turn)
	if !idle || t.now.Sub(turn.Asked) >= answerLife {
		turn.Asked = time.Time{}
	}
	switch {
	case !turn.Asked.IsZero():
		turn.Cleared = !t.v.Additions(l.Node).Pending || t.hasWaitedForAnswer(&turn)
		t.away++
	case idle && t.mayGoAway(l) && t.trials.begin(trial{t.r.Project, l.image}):
		turn.Asked = t.now.UTC()
		t.away++
	case l.HasLogins():
		t.away++ // the frontend waits for it
	case !idle && (known || t.isBusy(l)):
		t.draining++
	default:
		t.free++
	}
	t.scratchMoves = t.scratchMoves || t.r.KeepsScratch(l.Node)
	t.next.Turns = append(t.next.Turns, turn)
}

// isIdle reports whether a node has nothing to lose by its turn but logins. known is false until its scheduler has answered.
func (t *turnPlan) isIdle(l *laggard, turn *model.PatchTurn) (idle, known bool) {
	if l.Role == api.RoleFrontend {
		return true, true
	}
	if turn.Index == 0 {
		return false, false
	}
	state, note := t.v.DrainState(t.r, turn)
	losesFiles := note != "" && t.r.KeepsScratch(l.Node)
	return state == model.ObjReady && !losesFiles, state == model.ObjReady || state == model.ObjWorking
}

// mayGoAway reports whether the cluster can do without an idle node now. Its frontend waits for all others, which show
// whether the new packages boot. Workers do not keep a restart waiting.
func (t *turnPlan) mayGoAway(l *laggard) bool {
	restart := &t.next.Restart
	switch {
	case l.Role == api.RoleFrontend:
		return t.away == 0
	case l.HasLogins():
		return true
	case restart.Announced() && !restart.At.After(t.now):
		return false
	}
	return t.away < min(t.awayMax(l), max(t.workers/2, 1))
}
