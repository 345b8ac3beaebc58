// Package place tells a host from a copy of its data directory. It is pure: vcnd reads the marks and asks the
// other hosts, and test/world makes them up.
//
//	the place in identity.json ─┐
//	the place where vcnd starts ┼─▶ Judge ─▶ the place to keep, or a Refusal
//	what other hosts know ──────┘
//
// Decisions: docs/design/raft.md.
package place
