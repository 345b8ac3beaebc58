// Package restic keeps backups of volumes in a repository, by the program restic.
//
// A backup is one snapshot with one file. That is disk.tar, an extents.Archive of the volume, or disk.raw, its raw
// image. Its tags say whose it is. So restic, tar and dd restore it, and no file system of a tenant is ever mounted.
//
// A snapshot of the control state has the tag vcn-state and one file, state.vcnsnapshot.
//
// The operator makes the repository. Decisions: docs/design/transfers.md and docs/design/data.md.
package restic
