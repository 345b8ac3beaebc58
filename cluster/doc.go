// Package cluster joins the hosts of a site. In this package, "cluster" means the hosts, not a tenant's cluster.
//
// Gossip tells every host which other hosts are alive. A few of the hosts form a Raft group and replicate a log.
// The package treats commands as opaque bytes, and passes them to the raft.FSM that the caller provides.
//
//	all hosts    gossip (memberlist) ─▶ Members, WatchMembers, Leader
//	                │ the leader chooses voters and spares
//	                ▼
//	Raft peers   log and snapshots ─▶ Apply, RunAsLeader
//	                │
//	                ▼
//	all hosts    one TLS listener for Raft and internal HTTP; both ends present host certificates
//
// Callers must start exactly one host with Config.Bootstrap. They can rely on the following:
//
//   - A connection reaches the host with the requested ID, or it fails.
//   - A host whose certificate is not trusted can reach only the Granter, which renews credentials.
//   - VerifyLeader confirms that this host still leads. StateAge tells how recently its state was known to be current.
//   - The leader regularly compares the states of all peers, and reports a difference by gossip. Resync repairs a peer.
//   - After Config.Format has risen, each peer takes a snapshot and drops the earlier log entries.
//
// Concurrent commands may be packed into one log entry, so a log index does not identify a single command.
//
// See docs/design/raft.md.
package cluster
