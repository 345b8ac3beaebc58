// Package sshpool keeps a host's ssh connections to frontends, and opens channels on them.
//
//	Shell, Command, Subsystem, Tunnel ──▶ a connection of that account that has room ──▶ Channel
//	                                       └─ none: dial, at most four handshakes for each frontend
//	                                          at once, and check the frontend's host key
//
// The pool decides on no rights: its caller has the leader's word, and closes what loses its right.
//
// A frontend is a stranger. No call waits longer than its context, and closing a channel never
// waits. A channel counts against the bounds until the frontend has closed it, too. So a frontend
// that stops answering uses up only the share of its own cluster.
//
// Decisions: docs/design/access.md.
package sshpool
