package cluster

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"vcn/cluster/pki"
)

// provenSite returns two hosts outside a Raft group of three, once they have the leader's proof.
func (w *world) provenSite() (rogue, follower *host) {
	for range 3 {
		w.add()
	}
	outside := func(c *Config) { c.NeverPeer = true }
	rogue, follower = w.add(outside), w.add(outside)
	w.wantRoles(3, 0, 10*time.Second)
	// Each broadcast misses a host by chance, and then only memberlist's full exchange brings it.
	// The follower may learn all anew from the rogue.
	w.eventually("both have the leader's proof", 3*follower.Node.cfg.Timing.PushPull, func() bool {
		return follower.believesRole(w.leader().cfg.HostID) && rogue.believesRole(w.leader().cfg.HostID)
	})
	w.wantFollowed(follower, w.leader())
	return rogue, follower
}

func (w *world) provePeers(ca pki.CA) {
	for _, h := range w.up() {
		if h.IsPeer() {
			if err := h.ProvePeer(ca); err != nil {
				w.t.Fatal(err)
			}
		}
	}
}

func (w *world) wantFollowed(h, leader *host) {
	w.t.Helper()
	w.eventually(h.cfg.HostID+" follows "+leader.cfg.HostID, 10*time.Second, func() bool {
		id, _, _ := h.Leader()
		return id == leader.cfg.HostID
	})
}

// claimToLead has a host gossip that it leads in a later term, and waits until another host has heard it.
func (h *host) claimToLead(proof *PeerProof, hearer *host) {
	real := h.w.leader().LocalAdvert()
	h.w.eventually("the claim is heard", 10*time.Second, func() bool {
		err := h.gossip.update(true, func(a *Advert) {
			a.RaftRole, a.RaftGroup, a.LeaderHint, a.Term, a.Proof = RoleLeader, real.RaftGroup, h.cfg.HostID, real.Term+100, proof
		})
		m, _ := hearer.member(h.cfg.HostID)
		return err == nil && m.Term == real.Term+100
	})
}

func TestHostThatOnlyClaimsToLeadIsNotFollowed(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		rogue, follower := w.provenSite()
		stolen := w.leader().LocalAdvert().Proof
		for _, restarted := range []bool{false, true} {
			if restarted {
				follower.kill()
				follower.restart()
				follower.join(rogue)
				w.wantFollowed(follower, w.leader())
			}
			rogue.claimToLead(stolen, follower)
			if id, _, _ := follower.Leader(); id != w.leader().cfg.HostID {
				t.Errorf("the host follows %q", id)
			}
			if m, _ := follower.member(rogue.cfg.HostID); m.RaftRole.isPeer() || follower.trustsAsPeer(rogue.cfg.HostID) {
				t.Errorf("the host takes the other for a peer, with the role %q", m.RaftRole)
			}
		}
	})
}

// After a joint restart, peers without a snapshot have no state, and so no proof, until they have elected a leader.
func TestPeersElectALeaderWithoutProofs(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		_, follower := w.provenSite()
		w.unproven = true
		w.restartAll()
		w.commit("after the restart", 20*time.Second)
		w.same(5 * time.Second)
		w.eventually("the leader's advert is heard", 3*follower.Node.cfg.Timing.PushPull, func() bool {
			m, _ := follower.member(w.leader().cfg.HostID)
			return m.LeaderHint == m.HostID && m.HasAdvert
		})
		if id, _, ok := follower.Leader(); ok {
			t.Errorf("a host outside the group follows %s, which has no proof", id)
		}
		w.provePeers(w.ca)
		w.wantFollowed(follower, w.leader())
	})
}

func TestHostOutsideTheGroupCannotCommandAPeer(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		rogue, _ := w.provenSite()
		leader := w.leader()
		voter := w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h.Role() == RoleVoter })]
		rogue.claimToLead(nil, voter)
		term := voter.group.Load().raft.CurrentTerm()

		transport := raft.NewNetworkTransport(newRaftLayer(rogue.Node, voter.group.Load().id), 1, time.Second, io.Discard)
		defer transport.Close()
		takeover := raft.AppendEntriesRequest{Term: term + 100, RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(rogue.cfg.HostID), Addr: []byte(rogue.raftAddr.String())}}
		err := transport.AppendEntries(raft.ServerID(voter.cfg.HostID), voter.raftAddr.server(), &takeover, new(raft.AppendEntriesResponse))
		if now := voter.group.Load().raft.CurrentTerm(); err == nil || now != term {
			t.Errorf("the voter went from term %d to %d: %v", term, now, err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := ask[empty](ctx, rogue.Node, voter.cfg.HostID, http.MethodPost, "raft/stop", empty{}); !errors.Is(err, ErrRefused) || w.leader() != leader {
			t.Errorf("an order to stop: %v", err)
		}
	})
}

func TestGroupGrowsByAHostWithoutAProofAndChangesItsLeader(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		_, follower := w.provenSite()
		w.unproven = true
		w.add()
		w.wantRoles(3, 1, 20*time.Second)
		w.provePeers(w.ca)
		w.leader().kill()
		w.wantFollowed(follower, w.mustLead(10*time.Second))
	})
}

func TestProofOfAReplacedCACountsNoMore(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		_, follower := w.provenSite()
		leader := w.leader().cfg.HostID
		next, err := pki.NewCA(testCluster, "next")
		if err != nil {
			t.Fatal(err)
		}
		c := *follower.cfg.credentials()
		csr, err := pki.ProofCSR(follower.cfg.Key, follower.cfg.HostID, follower.cfg.Name)
		if err == nil {
			c.CA = next.CertPEM
			c.Cert, err = next.SignHost(csr, follower.cfg.HostID, follower.cfg.Name, nil, nil)
		}
		if err := errors.Join(err, follower.SetCredentials(c)); err != nil {
			t.Fatal(err)
		}
		if follower.trustsAsPeer(leader) {
			t.Error("the old CA's proof still counts")
		}
		w.provePeers(next)
		w.eventually("the new CA's proof counts", 10*time.Second, func() bool { return follower.trustsAsPeer(leader) })
	})
}
