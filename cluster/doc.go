// Package cluster makes many hosts one: gossip says who is here, a small Raft group
// among them keeps the replicated log, and one mutually authenticated listener carries
// Raft and the internal HTTP. Commands are bytes, and the state machine is a raft.FSM that
// the caller hands in.
//
//	                 every host
//	┌───────────────────────────────────────────────────────────┐
//	│ gossip (memberlist, own key)                              │
//	│   liveness ─▶ members ◀─ adverts (chunks + push/pull)     │
//	│                  │            ▲ leader hint, term, role   │
//	│                  ▼            │                           │
//	│   Members, WatchMembers, Leader        RunAsLeader        │
//	│                  │                          ▲ term ctx    │
//	│   ┌──────────────▼──────── only at peers ───┴──────────┐  │
//	│   │ raft: boltdb log, file snapshots, Apply            │  │
//	│   │ leader: autopilot (our promoter) + grow and shrink │  │
//	│   └──────────────┬─────────────────────────────────────┘  │
//	│                  │  vcn-raft/1         h2, http/1.1       │
//	│   ┌──────────────▼─────────────────────────▼───────────┐  │
//	│   │ one TCP listener: TLS 1.3, both ends show a host   │  │
//	│   │ certificate vcn://<cluster>/host/<host>            │  │
//	│   └────────────────────────────────────────────────────┘  │
//	└───────────────────────────────────────────────────────────┘
//
// What callers may rely on:
//
//   - Exactly one host is ever started with Config.Bootstrap. All others start as followers.
//   - Several commands of one batch may share a log index.
//   - The leader compares the peers' states, and gossips a difference in its vitals. Resync repairs a peer.
//   - Each peer takes a snapshot, and drops its earlier entries, after Config.Format has risen.
//   - VerifyLeader and StateAge say whether this host's state is, or lately was, up to date.
//   - A connection reaches the host whose id was asked for, or fails.
//   - Only a Granter hears from hosts whose certificates are not believed.
//
// Decisions: docs/design/cluster.md.
package cluster
