// Package certificate keeps this host's credentials, and serves its certificate to clients of the API. It renews
// the certificate long before that ends, and follows the phases of a rotation. Neither needs an operator. If a
// renewal keeps failing, the host warns. The host's key stays the same.
//
//	due, or the leader has others ──▶ petition ──Ask──▶ leader ──▶ Use between hosts ──▶ Save ──▶ serve
//
// Decisions: docs/design/raft.md.
package certificate
