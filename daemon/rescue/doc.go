// Package rescue founds a new Raft group on a stopped host, after the old group was lost or spoiled.
//
//	vcnd recover: this host's Raft data ─┐
//	vcnd restore: a snapshot file ───────┴─▶ ask the other hosts ──▶ Plan ──▶ Describe ──▶ Do
//
// Making a Plan changes nothing. It fails with ErrNotLost while the old group still works without this host.
// Describe names each newer copy of the state that the plan has found. A restore fails with ErrForged if the
// snapshot lacks the private key of a CA that this host or the operator's key file knows.
//
// Resync is for a group that works: it drops the state of one stopped host that has diverged from the others.
// RenewCertificate is for a host that was off for longer than its certificate lived.
//
// Decisions: docs/design/raft.md.
package rescue
