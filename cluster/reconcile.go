package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"vcn/internal/pause"
)

// reconciler is the leader's care for who is in the Raft group, one per term.
// A round looks at everything again, changes little, and leaves what failed to
// the next round.
type reconciler struct {
	n *Node
	g *group
	// strange is since when a host's own word (its advert) has not matched the
	// configuration. Adverts lag, so only what stays so is acted on.
	strange map[string]time.Time
	// rest is until when a host that failed us is left alone.
	rest map[string]time.Time
}

const (
	// settledPause is the longest time between two looks at a group in which there
	// was nothing to do, and of which gossip says nothing new.
	settledPause = 2 * time.Second
	strangeFor   = 3 * time.Second
	restFor      = 5 * time.Second
	rpcTime      = 2 * time.Second
)

func (n *Node) reconcileGroup(ctx context.Context) {
	g := n.group.Load()
	if g == nil {
		return
	}
	r := &reconciler{n: n, g: g, strange: map[string]time.Time{}, rest: map[string]time.Time{}}
	changed := n.WatchMembers(ctx)
	for pause.For(ctx, n.cfg.Timing.Reconcile) {
		if !r.round(ctx) {
			continue
		}
		t := time.NewTimer(settledPause)
		select {
		case <-ctx.Done():
		case <-changed:
		case <-t.C: // time alone makes a dead host one to replace
		}
		t.Stop()
	}
}

// candidates are these members, and all peers, as the choice of peers sees them. ready is autopilot's to say.
func (n *Node) candidates(g *group, members []Member) []candidate {
	conf := map[string]raft.Server{}
	for _, s := range g.servers() {
		conf[string(s.ID)] = s
	}
	never, eligible := map[string]bool{}, map[string]bool{}
	for _, k := range n.knownHosts() {
		never[k.ID], eligible[k.ID] = k.NeverPeer, k.Eligible && k.Era >= n.Era()
	}
	now, lagging := time.Now(), n.LocalAdvert().Vitals.Lagging
	out := make([]candidate, 0, len(members))
	for _, m := range members {
		s, in := conf[m.HostID]
		delete(conf, m.HostID)
		c := candidate{id: m.HostID, domain: m.FailureDomain, peer: in, voter: in && s.Suffrage == raft.Voter}
		c.leader = m.HostID == n.cfg.HostID
		if c.domain == "" {
			c.domain = m.HostID
		}
		c.out, c.down = never[m.HostID], m.Status != StatusAlive
		switch m.Status {
		case StatusAlive:
			c.out = c.out || m.NeverPeer
			c.ailing = m.Vitals.Unwritable != "" || len(m.Vitals.Narrow) > 1 || slices.Contains(lagging, m.HostID)
		default: // dead or never seen: a peer gets time to come back
			c.gone = !in || now.Sub(m.Since) >= n.cfg.Timing.DeadAfter
		}
		c.gone = c.gone || c.out
		if !in && (c.ailing || m.Internal == "" || m.RaftGroup != "" && m.RaftGroup != g.id.String()) {
			c.gone = true
		}
		if !in && n.cfg.KnownHosts != nil && !eligible[m.HostID] {
			c.gone = true
		}
		out = append(out, c)
	}
	for id, s := range conf { // in the configuration, and nobody has ever heard of it
		c := candidate{id: id, domain: id, peer: true, voter: s.Suffrage == raft.Voter, down: true}
		c.out = n.out.has(id)
		c.gone = c.out || now.Sub(n.startedAt) >= n.cfg.Timing.DeadAfter
		out = append(out, c)
	}
	return out
}

// odd says whether a host has shown a role that does not fit for long enough to act.
func (r *reconciler) odd(id string, odd bool) bool {
	if !odd {
		delete(r.strange, id)
		return false
	}
	since, ok := r.strange[id]
	if !ok {
		r.strange[id] = time.Now()
		return false
	}
	return time.Since(since) >= strangeFor
}

func (r *reconciler) resting(id string) bool { return time.Now().Before(r.rest[id]) }

func (r *reconciler) failed(what, id string, err error) {
	r.n.log.Warn("raft group not changed", "what", what, "peer", id, "err", err)
	r.rest[id] = time.Now().Add(restFor)
}

// round returns whether the group has settled: there was nothing to do, and
// nothing is watched to be done soon.
func (r *reconciler) round(ctx context.Context) (settled bool) {
	settled = true
	members := r.n.Members()
	all := r.n.candidates(r.g, members)
	want := choosePeers(all, r.n.cfg.VotersMax, r.n.cfg.Spares)
	for _, c := range all {
		if ctx.Err() != nil {
			return false
		}
		var m Member
		if i, ok := slices.BinarySearchFunc(members, c.id, func(m Member, id string) int { return strings.Compare(m.HostID, id) }); ok {
			m = members[i]
		}
		alive := m.Status == StatusAlive
		wanted := slices.Contains(want, c.id)
		if r.resting(c.id) {
			settled = false
			continue
		}
		if c.leader {
			if c.gone || c.ailing {
				settled = false
				r.yield(ctx, all)
			}
			continue
		}
		settled = settled && c.peer == wanted && (alive || !c.peer)
		switch {
		case c.peer && r.n.out.has(c.id):
			r.remove(c.id)
		case wanted && !c.peer && alive:
			r.add(ctx, c.id, m.Internal)
		case c.peer && r.odd(c.id, alive && m.HasAdvert && m.RaftRole == RoleNone):
			r.amnesia(ctx, c, m)
		case c.peer && !c.voter && !wanted && (c.gone || r.enough(all, want)):
			r.remove(c.id)
		case !c.peer && !wanted && r.odd(c.id, alive && m.RaftRole != RoleNone && m.RaftGroup == r.g.id.String()):
			r.stop(ctx, c.id)
		case !c.peer && m.RaftGroup != "" && m.RaftGroup != r.g.id.String() && alive && !r.n.ahead(m.Follows):
			r.failed("host belongs to another raft group: its data directory is not of this cluster", c.id, ErrRefused)
		}
	}
	return settled && len(r.strange) == 0
}

// yield hands leadership on, because this host is not to be a peer any more, or is ailing.
func (r *reconciler) yield(ctx context.Context, all []candidate) {
	i := slices.IndexFunc(all, func(c candidate) bool { return c.voter && !c.leader && c.sound() })
	if i < 0 {
		return
	}
	transfer := r.g.raft.LeadershipTransfer
	if slices.ContainsFunc(all, func(c candidate) bool { return c.voter && !c.leader && !c.sound() }) { // Raft might choose that one
		to := raft.ServerID(all[i].id)
		addr, _ := addressBook{r.n}.ServerAddr(to) // a voter has one in the configuration
		transfer = func() raft.Future { return r.g.raft.LeadershipTransferToServer(to, addr) }
	}
	if err := r.g.wait(ctx, transfer()); err != nil {
		r.failed("hand over leadership", r.n.cfg.HostID, err)
	}
}

// enough says whether all wanted peers are in already, so that surplus may go.
func (r *reconciler) enough(all []candidate, want []string) bool {
	for _, c := range all {
		if !c.peer && slices.Contains(want, c.id) {
			return false
		}
	}
	return true
}

// add makes a host a non-voter: first its Raft runs, then the group knows it.
func (r *reconciler) add(ctx context.Context, id, addr string) {
	ctx, cancel := context.WithTimeout(ctx, 2*rpcTime)
	defer cancel()
	if err := r.n.askStart(ctx, id, r.g.id); err != nil {
		r.failed("start raft", id, err)
		return
	}
	if err := r.g.raft.AddNonvoter(raft.ServerID(id), pinned{id, addr}.server(), 0, rpcTime).Error(); err != nil {
		r.failed("add", id, err)
		return
	}
	r.n.log.Info("host added to the raft group", "peer", id)
	pause.Wake(r.n.peerAdded)
	delete(r.strange, id)
}

// amnesia deals with a peer that runs without Raft: its data is gone. A
// non-voter just starts over. A voter that starts over could vote twice in one
// term, so it is removed first and comes back as a new non-voter.
func (r *reconciler) amnesia(ctx context.Context, c candidate, m Member) {
	if c.voter {
		r.n.log.Warn("a voter has lost its data", "peer", c.id)
		r.remove(c.id)
		return
	}
	r.add(ctx, c.id, m.Internal)
}

// remove takes a server out of the configuration. If it lives, it is told to stop in a later round.
func (r *reconciler) remove(id string) {
	if err := r.g.raft.RemoveServer(raft.ServerID(id), 0, rpcTime).Error(); err != nil {
		r.failed("remove", id, err)
		return
	}
	r.n.log.Info("host removed from the raft group", "peer", id)
	delete(r.strange, id)
}

func (r *reconciler) stop(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, rpcTime)
	defer cancel()
	if err := r.n.askStop(ctx, id); err != nil {
		r.failed("stop raft", id, err)
		return
	}
	delete(r.strange, id)
}
