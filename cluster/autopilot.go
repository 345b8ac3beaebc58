package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
)

// pilot is what autopilot asks of us. Autopilot watches the health of the peers
// and carries out promotions and demotions; who votes is chooseVoters' decision;
// who is a peer at all is reconcile's. Autopilot's own removal of dead servers is off.
type pilot struct {
	n *Node
	g *group

	mu      sync.Mutex
	settled bool // all peers have been healthy for so long that all may vote
	stats   map[raft.ServerID]*autopilot.ServerStats
	askedAt time.Time
	index   uint64 // end of our log when they were asked
}

const (
	// statsAgain is how old the answers of a settled group's peers may be. Gossip
	// tells of the dead meanwhile.
	statsAgain = 5 * time.Second
	// trailingMax is how many entries a healthy peer may be behind.
	trailingMax = 1024
)

// fly runs autopilot for one term.
func (n *Node) fly(ctx context.Context) {
	g := n.group.Load()
	if g == nil {
		return
	}
	p := &pilot{n: n, g: g}
	a := autopilot.New(g.raft, p,
		autopilot.WithPromoter(p), autopilot.WithLogger(raftLogger(n.log, "autopilot")),
		autopilot.WithUpdateInterval(2*n.cfg.Timing.Reconcile),
		autopilot.WithReconcileInterval(2*n.cfg.Timing.Reconcile))
	a.Start(ctx)
	<-ctx.Done()
	<-a.Stop()
}

func (p *pilot) AutopilotConfig() *autopilot.Config {
	return &autopilot.Config{
		LastContactThreshold:    4 * p.n.cfg.Timing.Heartbeat,
		MaxTrailingLogs:         trailingMax,
		ServerStabilizationTime: p.n.cfg.Timing.Stable,
	}
}

func (p *pilot) NotifyState(s *autopilot.State) {
	settled := s.Healthy
	for _, srv := range s.Servers {
		settled = settled && srv.Health.IsStable(time.Now(), p.n.cfg.Timing.Stable)
	}
	p.mu.Lock()
	p.settled = settled
	p.mu.Unlock()
}

// RemoveFailedServer is not reached: removal of dead servers is off.
func (p *pilot) RemoveFailedServer(*autopilot.Server) {}

// KnownServers joins the replicated state with gossip: memberlist alone forgets
// the dead after 30 s, and autopilot would take a forgotten server for a stranger.
func (p *pilot) KnownServers() map[raft.ServerID]*autopilot.Server {
	out := map[raft.ServerID]*autopilot.Server{}
	for _, m := range p.n.members(true) {
		id := raft.ServerID(m.HostID)
		s := &autopilot.Server{
			ID: id, Name: m.Name, Version: m.Version, RaftVersion: 3,
			Address:  pinned{m.HostID, m.Internal}.server(),
			IsLeader: m.HostID == p.n.cfg.HostID && p.g.raft.State() == raft.Leader,
		}
		switch m.Status {
		case StatusAlive:
			s.NodeStatus = autopilot.NodeAlive
		case StatusDead:
			s.NodeStatus = autopilot.NodeFailed
		default:
			s.NodeStatus = autopilot.NodeUnknown
		}
		out[id] = s
	}
	return out
}

// FetchServerStats returns every live peer's position in the log. It asks them
// each time until the group has settled, and then seldom.
func (p *pilot) FetchServerStats(ctx context.Context, servers map[raft.ServerID]*autopilot.Server) map[raft.ServerID]*autopilot.ServerStats {
	index := p.g.raft.LastIndex()
	p.mu.Lock()
	known := p.settled && time.Since(p.askedAt) < statsAgain && index-p.index < trailingMax/2
	for _, s := range p.g.servers() {
		known = known && p.stats[s.ID] != nil
	}
	out := p.stats
	p.mu.Unlock()
	if known {
		return out
	}
	out = p.askStats(ctx, servers)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stats, p.askedAt, p.index = out, time.Now(), index
	return out
}

func (p *pilot) askStats(ctx context.Context, servers map[raft.ServerID]*autopilot.Server) map[raft.ServerID]*autopilot.ServerStats {
	out := map[raft.ServerID]*autopilot.ServerStats{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, s := range p.g.servers() {
		if servers[s.ID] == nil {
			continue
		}
		wg.Go(func() {
			st, err := p.n.fetchStats(ctx, string(s.ID))
			if err != nil {
				p.n.log.Debug("peer gave no stats", "peer", s.ID, "err", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			out[s.ID] = &autopilot.ServerStats{
				LastContact: time.Duration(st.LastContactMS) * time.Millisecond,
				LastTerm:    st.LastTerm, LastIndex: st.LastIndex,
			}
		})
	}
	wg.Wait()
	return out
}

func (p *pilot) GetServerExt(*autopilot.Config, *autopilot.ServerState) any { return nil }
func (p *pilot) GetStateExt(*autopilot.Config, *autopilot.State) any        { return nil }
func (p *pilot) IsPotentialVoter(t autopilot.NodeType) bool                 { return t == autopilot.NodeVoter }

func (p *pilot) GetNodeTypes(_ *autopilot.Config, s *autopilot.State) map[raft.ServerID]autopilot.NodeType {
	out := map[raft.ServerID]autopilot.NodeType{}
	for id, srv := range s.Servers {
		out[id] = "spare"
		if srv.HasVotingRights() {
			out[id] = autopilot.NodeVoter
		}
	}
	return out
}

func (p *pilot) FilterFailedServerRemovals(*autopilot.Config, *autopilot.State, *autopilot.FailedServers) *autopilot.FailedServers {
	return &autopilot.FailedServers{}
}

func (p *pilot) CalculatePromotionsAndDemotions(c *autopilot.Config, s *autopilot.State) autopilot.RaftChanges {
	now := time.Now()
	stable := s.ServerStabilizationTime(c)
	var all []candidate
	for _, cand := range p.n.candidates(p.g, p.n.members(true)) {
		srv := s.Servers[raft.ServerID(cand.id)]
		if srv == nil || !cand.peer {
			continue
		}
		cand.ready = srv.Health.IsStable(now, stable)
		cand.down = cand.down || !srv.Health.Healthy
		all = append(all, cand)
	}
	if slices.ContainsFunc(all, func(c candidate) bool { return c.out && c.voter && !c.leader }) {
		p.markSilent(all)
	}
	var out autopilot.RaftChanges
	promote, demote := chooseVoters(all, p.n.cfg.VotersMax)
	for _, id := range promote {
		out.Promotions = append(out.Promotions, raft.ServerID(id))
	}
	for _, id := range demote {
		out.Demotions = append(out.Demotions, raft.ServerID(id))
	}
	return out
}

// markSilent marks the peers as down that do not answer now. Gossip and autopilot notice a lost peer only after
// some seconds, which is too late for the demotion of a voter that is alive.
func (p *pilot) markSilent(peers []candidate) {
	ctx, cancel := context.WithTimeout(context.Background(), rpcTime)
	defer cancel()
	var wg sync.WaitGroup
	for i := range peers {
		wg.Go(func() {
			if _, err := p.n.fetchStats(ctx, peers[i].id); err != nil {
				peers[i].down, peers[i].ready = true, false
			}
		})
	}
	wg.Wait()
}
