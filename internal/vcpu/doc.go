// Package vcpu describes the virtual CPUs that hosts give to guests, and decides whether a running guest can
// migrate between two hosts and keep its CPU flags. It imports nothing of ours.
//
// Decisions: docs/design/agent.md.
package vcpu
