// Package live applies a change of the cluster to a running node: it writes the live files of a tar, and runs
// the reload scripts that came with them.
//
// A change can be applied again at any time. A file or script that fails holds up no other one. A change may
// take access away, so it goes as far as it can on a full disk.
//
// The contract: docs/reference/rolls.md, "While the cluster changes".
package live
