// Command batch runs a command in the kernel's batch class, with long time slices. All that the
// command starts inherits both. "make test" runs in it.
//
//	batch COMMAND… ─▶ sched_setattr ─▶ exec COMMAND…
//
// Decisions: docs/design/testing.md.
package main
