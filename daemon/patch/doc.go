// Package patch decides how a running cluster gets its updates under the policy patchWithin. It only reads the state.
// Package control asks it and applies its commands. It imports plan, which knows nothing of it.
//
//	state ──Next──▶ fsm.PatchStep ──▶ control applies it ──▶ nodes are drained, and get new disks
//
// Each file plans one part of a step:
//
//	patch     which nodes lack updates, and which vcn leaves alone
//	drops     what was added to a node, and will be lost with its disk
//	restart   the announced restart of the nodes with logins
//	turns     which workers are drained and renewed now
//	trials    how many nodes may try a new edition, across all clusters
//	warnings  what the owner is told about nodes that stay behind
//
// Decisions: docs/design/images.md.
package patch
