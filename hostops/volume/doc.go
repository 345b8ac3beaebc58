// Package volume makes disks on a storage host: hostops.Volumes on plain files in one
// directory (File), or on thin logical volumes of one pool (LVM).
//
//	File.Ensure: absent? ──▶ .part file ──FICLONE──────────────▶ grow ─ fsync ─ rename ─ fsync dir
//	                                   ├─ else an overlay ─────┤
//	                                   └─ else SEEK_DATA copy ─┘
//	             here?   ──▶ grow only
//
//	LVM.Ensure:  absent, blank ──────────▶ lvcreate ──────────────────────────────────┐
//	             absent, an image's ─▶ image volume here? ─▶ lvcreate -s ─▶ lvextend ─┤ mark of half-made off,
//	                                     └no: lvcreate, copy, fsync, read-only        │ flush
//	             absent, copy of a base ─▶ lvcreate, copy, fsync ─────────────────────┘
//	             here? ──▶ activate, grow only
//
// What callers may rely on:
//
//   - A store belongs to one host of one cluster of hosts. Another's store is ErrForeign,
//     and one that has disappeared is ErrGone, never an empty list.
//   - A volume is visible only when its content is on the disk.
//   - Sizes only grow. The sum of sizes may exceed the store: booking is the planner's work.
//   - Withdraw a volume's export before you remove the volume.
//
// Decisions: docs/design/storage.md.
package volume
