// Package target runs the iSCSI target as a process of its own, so that a restart of vcnd never stops
// a disk. Run is that process, "vcnd target". Keep, in "vcnd run", starts it where none runs, and replaces one that hangs.
// AwaitSessions delays its end at a shutdown of the host.
//
// Decisions: docs/design/storage.md.
package target
