// Package restic keeps backups of volumes in a repository, by running the program restic.
//
// A backup is one snapshot with the directory /disk, which has a file for each piece of the volume. The name of a file
// is its offset. So restic, tar and dd restore a backup, and no host mounts a tenant's file system.
//
//	store ── pieces and their versions ──▶ pieceFS (FUSE) ──▶ restic backup --parent LAST
//
// The modification time of a file is a hash of its piece's version. restic reads only the files whose time or size
// differs from the parent snapshot's, and takes the others from there.
//
// Load also reads the two older formats: one file disk.tar with the pieces as its members, and one raw image disk.raw.
// A snapshot of the control state has the tag vcn-state and one file, state.vcnsnapshot.
//
// The operator makes the repository. Decisions: docs/design/storage.md.
package restic
