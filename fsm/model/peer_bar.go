package model

import "time"

// PeerBar keeps a host out of the Raft group, and so away from the state and the CA's key.
type PeerBar struct {
	Host   string
	Cause  PeerBarCause
	Reason string `json:",omitempty"` // the operator's
	By     string `json:",omitempty"`
	Since  time.Time
}

// PeerBarCause says how a PeerBar came about.
type PeerBarCause string

// The causes. The API shows these values.
const (
	BarredByOperator PeerBarCause = "operator"
	BarredByConfig   PeerBarCause = "config" // the host has registered with raft.neverPeer
	BarredByPolicy   PeerBarCause = "policy" // it has joined while the policy barred new hosts
)
