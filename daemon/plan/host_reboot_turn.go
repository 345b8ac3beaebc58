package plan

import (
	"slices"
	"time"

	"vcn/fsm/model"
)

// lateNoticeMax bounds the notice for a node that joins a turn which is announced already. With a longer one, each new
// cluster of a busy site would postpone the turn.
const lateNoticeMax = time.Hour

// firstTurn returns the first time of a length that lies within a reboot's hours, and overlaps none of the taken ones.
func firstTurn(reboot *model.Reboot, from time.Time, length time.Duration, taken []model.RebootTurn) model.RebootTurn {
	for {
		from = reboot.Hours.Next(from, length, Zone(reboot.Zone))
		turn := model.RebootTurn{Start: from, End: from.Add(length)}
		i := slices.IndexFunc(taken, turn.Overlaps)
		if i < 0 {
			return turn
		}
		from = taken[i].End
	}
}

// restartPlan finds the turn of a host on which nodes have to restart.
type restartPlan struct {
	h         *model.Host
	uses      []hostUse
	from, now time.Time
	length    time.Duration
	fixed     []model.RebootTurn // of other hosts
}

// announced returns the nodes whose restart was announced, and that still run on the host.
func (p restartPlan) announced() (nodes []model.NodeName) {
	for _, use := range p.uses {
		if use.here && slices.Contains(p.h.Reboot.Announced, use.node) {
			nodes = append(nodes, use.node)
		}
	}
	return nodes
}

// restarting returns the uses that a turn would end: those that cannot migrate, and the announced ones.
func (p restartPlan) restarting(start time.Time) []hostUse {
	announced := p.announced()
	return slices.DeleteFunc(slices.Clone(p.uses), func(use hostUse) bool {
		restarts := use.effect == effectRestarts && use.until.After(start)
		return !restarts && !slices.Contains(announced, use.node)
	})
}

// notice returns how long before a new turn its owners are told.
func (p restartPlan) notice() time.Duration {
	return min(p.h.Reboot.Notice, p.h.Reboot.Deadline.Sub(p.now)/2)
}

// LateNotice returns the notice for a node that joins the restarts of a reboot later.
func LateNotice(reboot *model.Reboot, now time.Time) time.Duration {
	return max(min(reboot.Notice, reboot.Deadline.Sub(now)/4, lateNoticeMax), 0)
}

// newTurn returns a turn after the notice, and after the running jobs if the deadline allows. Otherwise the turn is the
// last of the plan, because it may wait for long.
func (p restartPlan) newTurn() model.RebootTurn {
	reboot, taken := p.h.Reboot, slices.Concat(p.fixed, otherMaintenances(p.h))
	start := latest(p.from, p.now.Add(p.notice()))
	jobsEnd := lastJobEnd(p.restarting(start))
	if turn := firstTurn(reboot, latest(start, jobsEnd), p.length, taken); !turn.End.After(reboot.Deadline) || !jobsEnd.After(start) {
		return turn
	}
	for _, other := range p.fixed {
		if other.Restarts && !other.End.Add(p.length).After(reboot.Deadline) {
			start = latest(start, other.End)
		}
	}
	return firstTurn(reboot, start, p.length, taken)
}

// announcedTurn returns the turn that owners know of. It moves only for more nodes, a maintenance, or the hours.
func (p restartPlan) announcedTurn() model.RebootTurn {
	reboot, taken := p.h.Reboot, otherMaintenances(p.h)
	start := latest(p.now, reboot.Turn.Start)
	if told := p.now.Add(LateNotice(reboot, p.now)); told.After(start) && len(p.restarting(start)) > len(p.announced()) {
		start, taken = told, append(taken, p.fixed...)
	}
	return firstTurn(reboot, start, p.length, taken)
}

func lastJobEnd(uses []hostUse) (end time.Time) {
	for _, use := range uses {
		end = latest(end, use.jobsUntil)
	}
	return end
}

// Stranded is a node that has stayed on a host which drains for its reboot, although nobody has announced its restart.
type Stranded struct {
	Node model.NodeName
	Text string // names the node and its cluster
	// Failed says that its migration has failed, or that it could only go on by a restart.
	Failed bool
}

// StrandedOn returns such nodes once no migration from the host is under way.
func (p *Planner) StrandedOn(h model.Host, now time.Time) (out []Stranded) {
	v, _ := p.snapshot()
	fates := fatesIn(p.DrainOf(h, now))
	for r, n := range nodesOn(v, h.ID) {
		if n.Migration != nil || v.AwaitsDestination(n) {
			return nil
		}
		settled := n.State == model.NodeReady && n.Admits(model.OpEvict)
		stays := n.Evict && !h.MayRestart(r.NameOf(n)) || !fates[nodeRef{refOf(r), n.Name}].Moves
		if settled && stays && !h.Reboot.MayStop(r.NameOf(n)) {
			out = append(out, Stranded{Node: r.NameOf(n), Text: n.Name + " of " + refOf(r), Failed: n.Evict})
		}
	}
	return out
}

// StayingOn returns the nodes that a drain should not touch, because no other host has room for them: those that it would
// power off in vain, and those whose restart a reboot has announced. Other nodes try their luck.
func (p *Planner) StayingOn(h model.Host, now time.Time) (out []model.NodeName) {
	v, _ := p.snapshot()
	h.KeepCordonsOf(&model.Host{})
	fates := fatesIn(p.DrainOf(h, now))
	for r, n := range nodesOn(v, h.ID) {
		hasNoRoom := lacksRoom(v, n, fates[nodeRef{refOf(r), n.Name}])
		announced := h.RebootState().UnderWay() && slices.Contains(h.Reboot.Announced, r.NameOf(n))
		if hasNoRoom && (announced || n.State == model.NodeReady && !v.MovesLive(n)) {
			out = append(out, r.NameOf(n))
		}
	}
	return out
}

// StayingForReboot is StayingOn for the drain with which a host's reboot begins.
func (p *Planner) StayingForReboot(h model.Host, now time.Time) []model.NodeName {
	return p.StayingOn(drainingForReboot(h), now)
}
