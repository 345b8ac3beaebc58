// Package slurmqueue reads Slurm's queue, and works out which waiting jobs more workers would help.
//
//	squeue ───┐                     ┌─▶ Queue, for autoscaling
//	          ├─▶ Read ─▶ Snapshot ─┤
//	scontrol ─┘                     └─▶ Explain, for lists of jobs
//
// Slurm's own reason for a job is not enough. The scheduler stops at the first obstacle, and without workers that is
// always the lack of workers. So this package checks partitions, reservations, licenses and limits itself.
//
// It reads no text that users can choose freely, such as the names and comments of jobs.
//
// Decisions: docs/design/autoscaling.md.
package slurmqueue
