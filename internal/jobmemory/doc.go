// Package jobmemory says how much of a worker's memory its scheduler offers to jobs. The templates of rolls and the
// checks of a run use the same rule. It imports nothing of ours.
//
// Decisions: docs/design/autoscaling.md.
package jobmemory
