// Package guestapi has what a host's agent and vcn-guest share: the abilities that a roll can declare, and the
// messages between the two. vcnctl shares those of runs.
//
// Messages are lines of text. Nodes of released rolls print the same lines, so one parser serves all releases.
// A node belongs to its owner, so each parser takes any input and returns only what is well formed.
//
// The formats: docs/reference/rolls.md.
package guestapi
