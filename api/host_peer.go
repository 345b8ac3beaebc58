package api

import "time"

// Values of Policy.NewPeers.
const (
	NewPeersAllowed = "allowed"
	NewPeersBarred  = "barred"
)

// PeerBar says why a host may not be a Raft peer. Peers have the whole control state, with the key of the CA.
type PeerBar struct {
	Cause     string    `json:"cause" doc:"operator; config: the host has registered with raft.neverPeer; policy: it has joined while newPeers was barred"`
	Reason    string    `json:"reason,omitempty" doc:"the operator's"`
	By        string    `json:"by,omitempty" doc:"who said so"`
	Since     time.Time `json:"since"`
	NeverPeer bool      `json:"neverPeer,omitempty" doc:"its vcnd.yaml has raft.neverPeer now, so the bar cannot be lifted"`
}

// String is for people.
func (b PeerBar) String() string {
	switch {
	case b.Cause == "config" && b.NeverPeer:
		return "barred by raft.neverPeer in its vcnd.yaml"
	case b.Cause == "config":
		return "barred by raft.neverPeer, which its vcnd.yaml no longer has"
	case b.Cause == "policy":
		return "barred by the policy for new hosts"
	}
	text := "barred"
	if b.By != "" {
		text += " by " + b.By
	}
	if b.Reason != "" {
		text += ": " + b.Reason
	}
	return text
}

// PeerRequest bars a host from the Raft group, or allows it there.
type PeerRequest struct {
	Reason string `json:"reason,omitempty" doc:"why, for everybody who looks at the hosts; at most 200 bytes"`
}

// Validate checks the request.
func (r PeerRequest) Validate() []FieldError {
	var c checker
	c.reason("reason", r.Reason, true)
	return c.errs
}
