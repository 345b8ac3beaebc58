package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"vcn/internal/hostroute"
)

// The package's own requests between hosts, JSON under /_cluster/. Every one is
// made by an authenticated host of this cluster.
//
//	POST raft/start   leader → host: run Raft of this group, empty if you have nothing
//	POST raft/stop    leader → host: I think you are out; the host asks back before it believes it
//	GET  raft/member  host → leader: am I in the configuration? Answered only with a quorum's consent
//	GET  raft/stats   leader → peer: how far are you
//	GET  raft/standing  stopped host → host: what are you to which group (see Ask)
//	POST state/record leader → peer: keep your state at each index from now on (see compare.go)
//	POST state/digest leader → peer: what was your state at this index
//	GET  state/verify stopped host → leader: do you commit without me, and is your state good (see Resync)
//	POST claim        host that starts → host: where do you know me (see Inquiry)
//	POST copy         refused copy → host: I am at this address
type startRequest struct {
	Group   string      `json:"group"`
	Follows *Succession `json:"follows,omitempty"` // the host may not have heard of it
	Seal    bool        `json:"seal,omitempty"`    // likewise: see Node.Seal
}

type memberReply struct {
	Member bool `json:"member"`
	// LastIndex is the end of the leader's log, for a member. A leader of 0.6 or earlier leaves it out.
	LastIndex uint64 `json:"lastIndex,omitempty"`
}

type statsReply struct {
	LastContactMS int64  `json:"lastContactMs"` // -1: never
	LastTerm      uint64 `json:"lastTerm"`
	LastIndex     uint64 `json:"lastIndex"`
}

type empty struct{}

func (n *Node) routes(mux *hostroute.Mux) {
	mux.Handle("POST /_cluster/raft/start", hostroute.Peers, handle(n.onStart))
	mux.Handle("POST /_cluster/raft/stop", hostroute.Peers, handle(n.onStop))
	mux.Handle("GET /_cluster/raft/member", hostroute.Self, handle(n.onMember))
	mux.Handle("GET /_cluster/raft/stats", hostroute.AnyHost, handle(n.onStats))
	mux.Handle("GET /_cluster/raft/standing", hostroute.AnyHost, handle(n.onStanding))
	mux.Handle("POST /_cluster/state/record", hostroute.Peers, handle(n.onRecord))
	mux.Handle("POST /_cluster/state/digest", hostroute.Peers, handle(n.onDigest))
	mux.Handle("GET /_cluster/state/verify", hostroute.AnyHost, handle(n.onVerify))
	mux.Handle("POST /_cluster/claim", hostroute.Self, handle(n.onClaim))
	mux.Handle("POST /_cluster/copy", hostroute.Self, handle(n.onConfession))
	mux.Handle("/_cluster/", hostroute.AnyHost, http.NotFound)
}

// handle decodes, calls and encodes.
func handle[In, Out any](f func(ctx context.Context, peer string, in In) (Out, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in In
		if r.Method == http.MethodPost {
			if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, internalBodyMax)).Decode(&in); err != nil {
				http.Error(w, "body: "+err.Error(), http.StatusBadRequest)
				return
			}
		}
		out, err := f(r.Context(), hostroute.SenderOf(r.Context()).Host, in)
		switch {
		case errors.Is(err, ErrNotLeader), errors.Is(err, ErrNoLeader), errors.Is(err, ErrShutdown), errors.Is(err, ErrOutcomeUnknown):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case err != nil:
			http.Error(w, err.Error(), http.StatusConflict)
		default:
			w.Header().Set("Content-Type", "application/json")
			json.NewEncoder(w).Encode(out) // the peer sees a broken body as its own error
		}
	}
}

// ask makes one request to one host.
func ask[Out any](ctx context.Context, n *Node, hostID, method, path string, in any) (Out, error) {
	var out Out
	body, err := json.Marshal(in)
	if err != nil {
		return out, fmt.Errorf("ask host %s: %w", hostID, err)
	}
	req, err := http.NewRequestWithContext(ctx, method, "https://"+hostID+"/_cluster/"+path, bytes.NewReader(body))
	if err != nil {
		return out, fmt.Errorf("ask host %s: %w", hostID, err)
	}
	resp, err := n.HTTPClient(hostID).Do(req)
	if err != nil {
		return out, fmt.Errorf("ask host %s: %w", hostID, err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, internalBodyMax))
	if err != nil {
		return out, fmt.Errorf("ask host %s: %w", hostID, err)
	}
	if resp.StatusCode != http.StatusOK {
		return out, fmt.Errorf("ask host %s %s: %s: %w", hostID, path, strings.TrimSpace(string(b)), ErrRefused)
	}
	if err := json.Unmarshal(b, &out); err != nil {
		return out, fmt.Errorf("ask host %s %s: %w", hostID, path, err)
	}
	return out, nil
}

func (n *Node) askStart(ctx context.Context, hostID string, id groupID) error {
	_, err := ask[empty](ctx, n, hostID, http.MethodPost, "raft/start", startRequest{Group: id.String(), Follows: n.follows.Load(), Seal: n.sealing.Load()})
	return err
}

func (n *Node) askStop(ctx context.Context, hostID string) error {
	_, err := ask[empty](ctx, n, hostID, http.MethodPost, "raft/stop", empty{})
	return err
}

func (n *Node) onStart(_ context.Context, peer string, in startRequest) (empty, error) {
	id, err := parseGroupID(in.Group)
	if err != nil {
		return empty{}, err
	}
	if in.Seal {
		n.sealing.Store(true)
	}
	if in.Follows != nil {
		if err := n.follow(*in.Follows); err != nil {
			return empty{}, err
		}
	}
	n.groupMu.Lock()
	defer n.groupMu.Unlock()
	switch g := n.group.Load(); {
	case n.closing():
		return empty{}, ErrShutdown
	case n.outdated(in.Group):
		return empty{}, fmt.Errorf("start raft: group %s was given up, and group %s is followed: %w", in.Group, n.follows.Load().Group, ErrRefused)
	case n.cfg.NeverPeer:
		return empty{}, fmt.Errorf("start raft: this host is not to be a peer: %w", ErrRefused)
	case g != nil && g.id == id:
		return empty{}, nil
	case g != nil:
		return empty{}, fmt.Errorf("start raft: this host is in group %v: %w", g.id, ErrRefused)
	}
	n.log.Info("asked to join the raft group", "by", peer, "group", id)
	return empty{}, n.startGroup(&id, false)
}

// onStop sets Raft aside if the leader, asked back, confirms with a quorum
// that we are out. The lock is held throughout, and a leader adds a host only after
// raft/start has gone through the same lock: an old order cannot stop a host that is in again.
func (n *Node) onStop(ctx context.Context, peer string, _ empty) (empty, error) {
	n.groupMu.Lock()
	defer n.groupMu.Unlock()
	g := n.group.Load()
	if g == nil {
		return empty{}, nil
	}
	if g.raft.State() == raft.Leader {
		return empty{}, fmt.Errorf("stop raft: this host leads: %w", ErrRefused)
	}
	ctx, cancel := context.WithTimeout(ctx, rpcTime)
	defer cancel()
	reply, err := ask[memberReply](ctx, n, peer, http.MethodGet, "raft/member", nil)
	if err != nil {
		return empty{}, fmt.Errorf("stop raft: %w", err)
	}
	if reply.Member {
		return empty{}, fmt.Errorf("stop raft: this host is in the group: %w", ErrRefused)
	}
	n.log.Info("removed from the raft group, a follower again", "by", peer)
	return empty{}, n.abandonGroup()
}

// abandonGroup stops Raft and sets its data aside; groupMu is held.
func (n *Node) abandonGroup() error {
	return errors.Join(n.stopGroup(), n.storage.SetAside())
}

func (n *Node) onMember(ctx context.Context, peer string, _ empty) (memberReply, error) {
	if err := n.VerifyLeader(ctx); err != nil {
		return memberReply{}, err
	}
	g, err := n.leading()
	if err != nil {
		return memberReply{}, err
	}
	for _, s := range g.servers() {
		if string(s.ID) == peer {
			return memberReply{Member: true, LastIndex: g.raft.LastIndex()}, nil
		}
	}
	return memberReply{}, nil
}

func (n *Node) onStats(context.Context, string, empty) (statsReply, error) {
	g := n.group.Load()
	if g == nil {
		return statsReply{}, ErrNotPeer
	}
	return g.stats()
}

func (g *group) stats() (statsReply, error) {
	st := g.raft.Stats()
	term, err := strconv.ParseUint(st["last_log_term"], 10, 64)
	if err != nil {
		return statsReply{}, fmt.Errorf("read raft stats: %w", err)
	}
	out := statsReply{LastTerm: term, LastIndex: g.raft.LastIndex(), LastContactMS: -1}
	if g.raft.State() == raft.Leader {
		out.LastContactMS = 0
	} else if at := g.raft.LastContact(); !at.IsZero() {
		out.LastContactMS = time.Since(at).Milliseconds()
	}
	return out, nil
}

func (n *Node) fetchStats(ctx context.Context, hostID string) (statsReply, error) {
	if hostID == n.cfg.HostID {
		return n.onStats(ctx, hostID, empty{})
	}
	return ask[statsReply](ctx, n, hostID, http.MethodGet, "raft/stats", nil)
}
