// Package audit keeps the audit trail: who did what, from where, and what it changed.
//
//	Raft log ──▶ fsm ──Witness──▶ entry.go, fields.go ─┐          each Raft peer
//	httpapi ──Note (consoles, snapshots, …) ───────────┼──▶ store.go ──Read──▶ httpapi
//	httpapi ──Refuse ──▶ refusals.go (bounded) ────────┘       ▲
//	                                                           └── peers.go: send notes, fetch what is missing
//
// Callers may rely on this:
//
//   - Every peer makes the entry of a command itself, from the log. A new command or table needs no code here.
//   - No entry holds a secret. fields.go says what counts as one.
//   - The trail is a set of entries with unique keys. Peers unite their sets, so any order of arrival is right.
//   - A command's entry has all that it did to access (access.go). After a restore the leader collects these (lost.go).
//   - Nothing here is in the replicated state, and nothing here writes to Raft.
//
// Decisions: docs/design/access.md.
package audit
