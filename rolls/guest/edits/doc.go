// Package edits has the rule for files that vcn writes and people may edit. vcn-init applies it to
// seeds, and vcn-guest to live files.
//
// The rule for users: docs/reference/rolls.md, "What a node finds".
package edits
