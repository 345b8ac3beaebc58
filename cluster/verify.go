package cluster

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"vcn/internal/pause"
)

// confirmEvery is how often a peer has the leader confirm that the peer's state is up to date.
const confirmEvery = 20 * time.Second

// ackTransport is Raft's transport. It records when each follower last accepted this host as its leader.
type ackTransport struct {
	*commitTeller

	mu     sync.Mutex
	sentAt map[raft.ServerID]time.Time // of the newest append that the follower has accepted
	next   chan struct{}               // closed at the next answer of any follower
}

func newAckTransport(inner *commitTeller) *ackTransport {
	return &ackTransport{commitTeller: inner, sentAt: map[raft.ServerID]time.Time{}, next: make(chan struct{})}
}

// AppendEntries implements raft.Transport. Heartbeats take this way.
func (t *ackTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	sent := time.Now()
	if err := t.commitTeller.AppendEntries(id, target, req, resp); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if resp.Success && sent.After(t.sentAt[id]) {
		t.sentAt[id] = sent
	}
	close(t.next)
	t.next = make(chan struct{})
	return nil
}

// majoritySince reports whether most voters have accepted an append that was sent at since or later. The leader
// counts as one of them. The channel is closed when the result may have changed.
func (t *ackTransport) majoritySince(since time.Time, leader raft.ServerID, servers []raft.Server) (bool, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	voters, accepted := 0, 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == leader || !t.sentAt[s.ID].Before(since) {
			accepted++
		}
	}
	return accepted > voters/2, t.next
}

// VerifyLeader returns nil once a majority of the voters has accepted this host as leader after the call began.
// A read that follows is linearizable if Leading is true. It writes nothing, and concurrent calls share heartbeats.
//
// Raft's own VerifyLeader is too weak. It counts spares, and answers to heartbeats from before the call, which a
// leader that was paused finds in its sockets.
func (n *Node) VerifyLeader(ctx context.Context) error {
	begin := time.Now()
	for asked := false; ; asked = true {
		g, err := n.leading()
		if err != nil {
			return fmt.Errorf("verify leadership: %w", err)
		}
		verified, answered := g.acks.majoritySince(begin, raft.ServerID(n.cfg.HostID), g.servers())
		if verified {
			return nil
		}
		if !asked {
			g.pulseNow()
		}
		select {
		case <-answered:
		case <-time.After(pulseEvery(n.cfg.Timing.Heartbeat)): // a leader that hears nothing steps down
		case <-ctx.Done():
			return fmt.Errorf("verify leadership: %w", ctx.Err())
		}
	}
}

// StateAge returns how long ago this host's state was last known to have all committed entries. It uses the
// monotonic clock. ok is false if that has not been known since this process started.
//
// LastContact says less. Raft also renews it when this host votes or steps down, and by heartbeats that reach a
// host whose log is stuck.
func (n *Node) StateAge() (age time.Duration, ok bool) {
	at := n.confirmedAt.Load()
	if at == nil {
		return 0, false
	}
	return time.Since(*at), true
}

// confirmState keeps StateAge short for as long as a leader confirms this host's state.
func (n *Node) confirmState(ctx context.Context) {
	for wait := time.Second; pause.For(ctx, wait); {
		wait = mendEvery
		if asked := time.Now(); n.isUpToDate(ctx) {
			n.confirmedAt.Store(&asked)
			wait = confirmEvery
		}
	}
}

// isUpToDate reports whether this host has applied all entries that were committed before the call.
func (n *Node) isUpToDate(ctx context.Context) bool {
	g := n.group.Load()
	if g == nil {
		return false
	}
	_, leader := g.raft.LeaderWithID()
	if leader == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, rpcTime)
	defer cancel()
	if string(leader) == n.cfg.HostID {
		return n.VerifyLeader(ctx) == nil && n.Leading()
	}
	reply, err := ask[memberReply](ctx, n, string(leader), http.MethodGet, "raft/member", nil)
	if err != nil || !reply.Member {
		return false
	}
	for g.raft.AppliedIndex() < reply.LastIndex {
		if !pause.For(ctx, leaderPollEvery) {
			return false
		}
	}
	return true
}
