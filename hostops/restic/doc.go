// Package restic keeps backups of volumes in a repository, by the program restic.
//
// A backup is one snapshot with one file, disk.raw, which is the raw image of the volume. Its tags say whose it
// is. So restic alone lists and restores it, and no file system of a tenant is ever mounted.
//
// A snapshot of the control state has the tag vcn-state and one file, state.vcnsnapshot.
//
// The operator makes the repository. Decisions: docs/design/transfers.md and docs/design/data.md.
package restic
