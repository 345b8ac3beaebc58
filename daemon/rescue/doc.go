// Package rescue founds a new Raft group on a stopped host, after the old group was lost or spoiled.
//
//	vcnd recover: this host's Raft data ─┐
//	vcnd restore: a snapshot file ───────┴─▶ ask the other hosts ──▶ Plan ──▶ Describe ──▶ Do
//
// Making a Plan changes nothing. It fails with ErrNotLost while the old group still works.
//
// Decisions: docs/design/cluster.md.
package rescue
