// Package memstream is what two hosts say to each other while one sends the memory of a machine. It relays the sockets of
// QEMU, and knows nothing of what they carry. It imports no driver.
//
//	Answers   new ─▶ old   the new host's hypervisor (8 bytes), then QEMU's return path
//	Memory    old ─▶ new   frames in gob: the definition and the number of channels; at the end Paused or Failure
//	channel   old ─▶ new   one socket of QEMU, as chunks: length (4 bytes), bytes. Length 0 ends it
//
// Decisions: docs/design/agent.md.
package memstream
