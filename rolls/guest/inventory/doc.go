// Package inventory tells how a node differs from its image: which packages have other versions, and which
// additions of its owner a new disk would drop.
//
//	build ─ Record ─▶ baseline ◀─ Adopt ─ updates in place, first-boot scripts
//	                     │
//	                     ▼
//	files, dpkg, accounts ─ less what vcn has written, keeps or copies ─▶ List, Report
//
// An untouched node has no additions. In doubt a change counts as the owner's: a needless warning costs less than a lost edit.
//
// What is looked at: docs/howto/update-images.md.
package inventory
