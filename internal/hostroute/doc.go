// Package hostroute is the router of the listener between hosts. A route cannot be added without
// naming who may call it, and the router lists its routes, so that one test can call them all.
//
// Every request has a host's certificate. That alone gives no power over other hosts' nodes and disks:
// any host may have been broken into.
//
// Decisions: docs/design/raft.md.
package hostroute
