package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"vcn/cluster/pki"
)

// PeerProof shows that a host has the CA's key, which only Raft peers get. Adverts are not signed, so
// without it any host could call itself the leader.
type PeerProof struct {
	// Required is true in each proof of this release. It has a host of release 0.6 believe no peer without a proof.
	Required  bool   `json:"required,omitempty"`
	Signature []byte `json:"signature"` // the CA's, of statement
}

func (p *PeerProof) statement(clusterID, hostID string) []byte {
	return fmt.Appendf(nil, "vcn raft peer\ncluster %s\nhost %s\nrequired %t\n", clusterID, hostID, p.Required)
}

// peerProofs are the valid proofs that this host has heard. A later advert without a proof, which anybody
// can forge, takes none away.
type peerProofs struct {
	mu     sync.Mutex
	byHost map[string]PeerProof
}

// ProvePeer gossips that this host is a Raft peer, signed by the CA of its state. Until the leader has called it, only
// the hosts of its Raft configuration follow it.
func (n *Node) ProvePeer(ca pki.CA) error {
	proof := PeerProof{Required: true}
	var err error
	if proof.Signature, err = ca.Sign(proof.statement(n.cfg.ClusterID, n.cfg.HostID)); err != nil {
		return fmt.Errorf("prove that this host is a raft peer: %w", err)
	}
	n.takeProof(n.cfg.HostID, &proof)
	return n.gossip.update(true, func(a *Advert) { a.Proof = &proof })
}

// takeProof keeps a host's proof if it is valid. proof may be nil.
func (n *Node) takeProof(hostID string, proof *PeerProof) {
	if proof == nil {
		return
	}
	n.proofs.mu.Lock()
	defer n.proofs.mu.Unlock()
	known, ok := n.proofs.byHost[hostID]
	if ok && bytes.Equal(known.Signature, proof.Signature) {
		return
	}
	if !n.SignedByCA(proof.statement(n.cfg.ClusterID, hostID), proof.Signature) {
		return
	}
	n.proofs.byHost[hostID] = *proof
}

// recheckProofs drops the proofs of a CA that is no longer believed, and takes those of one that is new.
func (n *Node) recheckProofs() {
	n.proofs.mu.Lock()
	for hostID, proof := range n.proofs.byHost {
		if !n.SignedByCA(proof.statement(n.cfg.ClusterID, hostID), proof.Signature) {
			delete(n.proofs.byHost, hostID)
		}
	}
	n.proofs.mu.Unlock()
	heard := map[string]*PeerProof{}
	n.gossip.mu.Lock()
	for hostID, h := range n.gossip.hosts {
		heard[hostID] = h.advert.Proof
	}
	n.gossip.mu.Unlock()
	for hostID, proof := range heard {
		n.takeProof(hostID, proof)
	}
	n.changed()
}

// SignedByCA reports whether a CA that this host believes has signed a statement.
func (n *Node) SignedByCA(statement, signature []byte) bool {
	return slices.ContainsFunc(n.id.now.Load().CAs(), func(ca []byte) bool { return pki.SignedBy(ca, statement, signature) })
}

// believesRole reports whether a host's advert may call it a Raft peer.
func (n *Node) believesRole(hostID string) bool {
	n.proofs.mu.Lock()
	defer n.proofs.mu.Unlock()
	_, proven := n.proofs.byHost[hostID]
	return proven
}

// trustsAsPeer reports whether a host may do what Raft peers may. This host's Raft configuration can be behind,
// so a proof counts, too.
func (n *Node) trustsAsPeer(hostID string) bool {
	if n.configuredRoles()[hostID] != RoleNone {
		return true
	}
	n.gossip.mu.Lock()
	h := n.gossip.hosts[hostID]
	claims := h != nil && h.advert.RaftRole.isPeer()
	n.gossip.mu.Unlock()
	return claims && n.believesRole(hostID)
}
