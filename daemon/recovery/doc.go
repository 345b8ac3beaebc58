// Package recovery merges a restored control state with what its hosts know. It is pure: the leader collects the
// hosts' answers, and commits the result.
//
//	restored state ─┐    merge.go     the newest record of each cluster and data volume
//	                ├──▶ disks.go     where each disk is, and which are gone
//	Holdings ───────┘    conflicts.go of two rows that claim one name or address, the older yields
//	                     bookings.go  what had not begun in the restored state
//	                     lost_bookings.go  what only the audit trail knows
//	                     nodes.go     a node restarts if a host may know a later generation
//	                     compare.go   what operators and owners are told
//
// Each fact has the Raft index of the assignment or snapshot that it comes from, and the higher index wins.
// A data volume leaves the state only if its store was told to remove it. Other data that no row names stays on its
// store, for an operator to adopt.
//
// Decisions: docs/design/recovery.md.
package recovery
