// Package qcow2 makes and serves overlays: disks that store only what differs from a read-only raw image.
// QEMU opens an overlay itself where the node runs on the disk's host. This package serves it to other hosts.
//
//	NAME.qcow2   header ─▶ L1 table ─▶ L2 tables ─▶ clusters of 64 KiB
//	NAME.base    all clusters that the tables do not name
//
// What callers may rely on:
//
//   - An overlay has one user at a time, QEMU or a File, and each reads what the other has written.
//   - A write that has returned outlives the process. A power cut loses no write before the last Sync,
//     and nothing beside what was being written.
//   - The base is found by the overlay's name, never by its header, which QEMU can write.
//
// It imports nothing of ours. Decisions: docs/design/storage.md.
package qcow2
