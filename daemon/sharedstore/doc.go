// Package sharedstore does the work of a pool of Ceph while this host leads. The pool is a storage host in the
// replicated state, so an agent of its own makes, publishes and removes its volumes.
//
//	state ── assignment ──▶ agent ──▶ hostops/rbd ──▶ Ceph
//	      ◀── record, status, reports ──┘
//
// The next leader goes on where this one has ended: all that the agent must remember is in the pool.
package sharedstore
