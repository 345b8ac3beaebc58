package cluster

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Short timeouts find a lost leader soon. On overloaded hosts they depose a leader that is only slow, again and
// again. So a peer that sees many elections makes its timeouts longer, until the group has long been quiet.
const (
	restlessTerms  = 6 // new terms within restlessWithin are too many
	restlessWithin = 5 * time.Minute
	quietAfter     = 15 * time.Minute
	patienceStep   = 4  // factor by which the timeouts grow
	patienceMax    = 16 // greatest factor
)

// patience counts the elections that a peer sees.
type patience struct {
	mu     sync.Mutex
	factor time.Duration // by which the timeouts are to be longer; 0 is 1
	term   uint64
	recent []time.Time // when new terms were seen, since the factor has last changed
	last   time.Time
}

// saw notes the present term, and returns the factor of the timeouts.
func (p *patience) saw(term uint64, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if term != p.term {
		p.recent = slices.DeleteFunc(p.recent, func(t time.Time) bool { return now.Sub(t) > restlessWithin })
		p.term, p.last, p.recent = term, now, append(p.recent, now)
	}
	switch {
	case len(p.recent) >= restlessTerms:
		p.factor, p.recent = min(max(p.factor, 1)*patienceStep, patienceMax), nil
	case now.Sub(p.last) > quietAfter:
		p.factor = 1
	}
	return max(p.factor, 1)
}

// times returns the timing with Raft's timeouts longer by a factor.
func (t Timing) times(factor time.Duration) Timing {
	t.Heartbeat, t.Election, t.Lease = factor*t.Heartbeat, factor*t.Election, factor*t.Lease
	return t
}

// adaptTimeouts starts Raft anew if it runs with other timeouts than it should: a running instance cannot change
// its lease. A leader is left alone until it leads no more. It sends heartbeats at one pace all the time.
func (n *Node) adaptTimeouts() {
	n.groupMu.Lock()
	defer n.groupMu.Unlock()
	g := n.group.Load()
	if g == nil || n.closing() {
		return
	}
	want := n.cfg.Timing.times(n.patience.saw(g.raft.CurrentTerm(), time.Now()))
	if want == g.timing || g.raft.State() == raft.Leader {
		return
	}
	n.log.Warn("raft changes its timeouts by the number of recent elections", "from", g.timing.Heartbeat, "to", want.Heartbeat)
	n.timing, n.warm = want, true
	defer func() { n.warm = false }()
	if err := errors.Join(n.stopGroup(), n.startGroup(nil, false)); err != nil {
		n.log.Error("raft has not started again with other timeouts", "err", err)
	}
}
