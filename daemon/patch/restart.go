package patch

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// quietHours are when few people are logged in, by the clocks of a cluster's zone.
const quietHours api.DailyHours = "03:00-05:00"

// needsRestart reports whether a node with logins is to be renewed at an announced time.
func (p *patcher) needsRestart(l *laggard) bool {
	announced := slices.Contains(p.was.Restart.Nodes, l.NodeDisk())
	return l.HasLogins() && l.exempt == "" && len(p.notBack) == 0 && (l.due || announced)
}

// lateMax returns how long after its time a restart may still begin.
func (p *patcher) lateMax() time.Duration {
	return min(max(p.pace.Within/8, backWithin), 2*time.Hour)
}

// planRestart announces, postpones or calls off the restart of the nodes with logins. named has the ends of their notices.
func (p *patcher) planRestart(named map[string]time.Time) {
	was := p.was.Restart
	nodes, deadline, held := p.restartNodes()
	if len(nodes) == 0 {
		p.why = p.whyNoRestart()
		return
	}
	next := was
	next.Nodes = model.NodeDisks(nodes)
	earliest, why := p.postponement(nodes, named)
	latestStart := deadline.Add(-p.pace.Slack())
	if sooner := p.pickTime(nodes, p.afterNotice(), latestStart); why == "" && was.At.After(latestStart) && sooner.Before(was.At) {
		earliest, why = p.afterNotice(), "the deadline is earlier now"
	}
	if why != "" {
		next = model.PatchRestart{Nodes: next.Nodes, At: p.pickTime(nodes, earliest, latestStart)}
	} else if slices.ContainsFunc(next.Nodes, func(n model.NodeDisk) bool { return !slices.Contains(was.Nodes, n) }) {
		next.Told = time.Time{} // more nodes at the same time
	}
	switch {
	case held && why != "":
		p.why = "no new image can be used now"
	case !next.At.Add(p.pace.Slack()).Before(p.r.End):
		p.why = "the slot ends first"
	default:
		next.Latest = latest(latestStart, next.At)
		soon := !p.now.Before(next.At.Add(-min(p.pace.Within/20, time.Hour)))
		next.Reminded = next.Reminded || soon && p.now.Before(next.At)
		p.next.Restart, p.why = next, why
	}
}

// restartNodes returns the nodes of the next restart, with their first deadline. A node joins an announced restart only
// with the full notice. held says that one of them cannot be renewed now.
func (p *patcher) restartNodes() (nodes []*model.Node, deadline time.Time, held bool) {
	was := &p.was.Restart
	mayJoin := !was.Announced() || !was.At.Before(p.afterNotice())
	for i := range p.behind {
		l := &p.behind[i]
		if !p.needsRestart(l) || !mayJoin && !slices.Contains(was.Nodes, l.NodeDisk()) {
			continue
		}
		if len(nodes) == 0 || l.deadline.Before(deadline) {
			deadline = l.deadline
		}
		nodes, held = append(nodes, l.Node), held || p.isHeld() || l.image == ""
	}
	return nodes, deadline, held
}

// postponement says why the announced time does not hold, and returns the earliest other one. why is empty if it holds.
func (p *patcher) postponement(nodes []*model.Node, named map[string]time.Time) (earliest time.Time, why string) {
	was := &p.was.Restart
	switch {
	case !was.Announced():
		return p.afterNotice(), "none is announced"
	case slices.ContainsFunc(nodes, p.next.Cleared):
		return earliest, ""
	case slices.ContainsFunc(nodes, p.was.Cleared), p.now.Sub(was.At) > p.lateMax():
		return p.afterNotice(), "it could not be done then"
	case p.unread(was.Told, was.At):
		return p.afterNotice(), "the site was out of service meanwhile"
	}
	for _, n := range nodes {
		earliest = latest(earliest, named[n.Name])
	}
	if earliest.After(was.At) {
		return earliest, "it would have dropped something that was not named in time"
	}
	if _, what := RestartConflict(p.v, nodes, was.At); what != "" && p.now.Before(was.At) {
		return was.At, what
	}
	return earliest, ""
}

// whyNoRestart says why an announced restart is called off. It is empty if that is done.
func (p *patcher) whyNoRestart() string {
	was := &p.was.Restart
	stays := slices.ContainsFunc(p.r.Nodes, func(n model.Node) bool { return slices.Contains(was.Nodes, n.NodeDisk()) })
	for i := range p.behind {
		switch l := &p.behind[i]; {
		case !slices.Contains(was.Nodes, l.NodeDisk()):
		case len(p.notBack) > 0:
			return "another node has not come back from its new disk"
		default:
			return "vcn cannot renew " + l.Name + " now"
		}
	}
	for _, told := range was.Nodes {
		if n := p.node(told.Node); n != nil && n.Volume == told.Disk && p.v.Updates(n).Count() > 0 {
			return "the slot ends first, or the node leaves"
		}
	}
	if stays || p.now.Before(was.At) {
		return "it is not needed any more"
	}
	return ""
}

// pickTime returns a time for a restart. It prefers a quiet hour that leaves the owner as long again as the notice to
// postpone it, and takes none before workers have tried the new packages. If latestStart leaves no time for the notice,
// the restart is late anyway, and waits as long for a quiet hour.
func (p *patcher) pickTime(nodes []*model.Node, earliest, latestStart time.Time) time.Time {
	deadline := latestStart.Add(p.pace.Slack())
	preferred := latest(earliest, deadline.Add(-p.pace.Notice()))
	afterWorkers := latest(earliest, deadline.Add(p.pace.Slack()-p.pace.Lead()))
	if earliest.After(latestStart) {
		latestStart = earliest.Add(p.pace.Notice())
	}
	for _, hours := range []api.DailyHours{quietHours, ""} {
		for _, from := range []time.Time{preferred, afterWorkers} {
			if at := p.firstFreeTime(nodes, from, hours); !at.After(latestStart) {
				return at
			}
		}
	}
	return p.firstFreeTime(nodes, earliest, "")
}

func (p *patcher) firstFreeTime(nodes []*model.Node, from time.Time, hours api.DailyHours) time.Time {
	for {
		at := hours.Next(from, 0, plan.Zone(p.r.Zone)).Add(time.Second - 1).Truncate(time.Second).UTC()
		over, what := RestartConflict(p.v, nodes, at)
		if what == "" {
			return at
		}
		from = over
	}
}

// RestartConflict says what a restart of some nodes at a time would collide with, and when that is over. what is empty if
// the time is free.
func RestartConflict(v *fsm.View, nodes []*model.Node, at time.Time) (over time.Time, what string) {
	slack := v.PatchPace().Slack()
	collides := func(start, end time.Time) bool { return at.Add(slack).After(start) && at.Before(end.Add(slack)) }
	for _, s := range v.Shutdowns() {
		if collides(s.Start, s.End) {
			return s.End.Add(slack), "the site is shut down " + s.Span()
		}
	}
	for _, n := range nodes {
		for _, id := range []string{n.Host, n.Location().Server()} {
			h, _ := v.Host(id)
			if !h.RebootState().Pending() || !h.Reboot.HasFixedTurn() {
				continue
			}
			if turn := h.Reboot.Turn; collides(turn.Start, turn.End) {
				return turn.End.Add(slack), "a host of " + n.Name + " reboots at " + turn.Start.UTC().Format(time.RFC3339)
			}
		}
	}
	return over, ""
}
