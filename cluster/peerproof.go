package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"vcn/cluster/pki"
	"vcn/internal/durable"
)

// PeerProof shows that a host has the CA's key, which only Raft peers get. Adverts are not signed, so
// without it any host could call itself the leader.
type PeerProof struct {
	// Required says that all peers give a proof. A host that has once seen this believes no peer without one.
	Required  bool   `json:"required,omitempty"`
	Signature []byte `json:"signature"` // the CA's, of statement
}

func (p *PeerProof) statement(clusterID, hostID string) []byte {
	return fmt.Appendf(nil, "vcn raft peer\ncluster %s\nhost %s\nrequired %t\n", clusterID, hostID, p.Required)
}

// peerProofs are the valid proofs that this host has heard. A later advert without a proof, which anybody
// can forge, takes none away.
type peerProofs struct {
	required atomic.Bool
	marker   string // this file exists once proofs are required

	mu     sync.Mutex
	byHost map[string]PeerProof
}

func openPeerProofs(dataDir string) (*peerProofs, error) {
	p := &peerProofs{marker: filepath.Join(dataDir, "peer-proofs-required"), byHost: map[string]PeerProof{}}
	_, err := os.Stat(p.marker)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("find out whether raft peers need a proof: %w", err)
	}
	p.required.Store(err == nil)
	return p, nil
}

// ProvePeer gossips that this host is a Raft peer, signed by the CA of its state. required says that no host
// runs a program without proofs any more. It cannot be taken back.
func (n *Node) ProvePeer(ca pki.CA, required bool) error {
	proof := PeerProof{Required: required || n.PeersAreProven()}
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
	if proof.Required && !n.proofs.required.Swap(true) {
		if err := durable.WriteFile(n.proofs.marker, nil, 0o600); err != nil {
			n.log.Warn("cannot remember that raft peers need a proof", "err", err)
		}
	}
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

// PeersAreProven reports whether this host requires proofs. Until then it takes any host's word that it is
// a Raft peer, because peers of release 0.5 have nothing else.
func (n *Node) PeersAreProven() bool { return n.proofs.required.Load() }

// believesRole reports whether a host's advert may call it a Raft peer.
func (n *Node) believesRole(hostID string) bool {
	if !n.PeersAreProven() {
		return true
	}
	n.proofs.mu.Lock()
	defer n.proofs.mu.Unlock()
	_, proven := n.proofs.byHost[hostID]
	return proven
}

// trustsAsPeer reports whether a host may do what Raft peers may. This host's Raft configuration can be behind,
// so a proof counts, too.
func (n *Node) trustsAsPeer(hostID string) bool {
	if !n.PeersAreProven() || n.configuredRoles()[hostID] != RoleNone {
		return true
	}
	n.gossip.mu.Lock()
	h := n.gossip.hosts[hostID]
	claims := h != nil && h.advert.RaftRole.isPeer()
	n.gossip.mu.Unlock()
	return claims && n.believesRole(hostID)
}
