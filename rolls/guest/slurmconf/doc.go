// Package slurmconf merges the owner's settings of Slurm with vcn's, on the frontend.
//
//	nodes.conf    vcn's workers; a live file       ─┐
//	former.conf   edits of an earlier slurm.conf   ─┼─▶ merged.conf ─▶ slurmctld
//	local.conf    the owner's settings             ─┘        └───────▶ /home/.vcn-slurm ─▶ other nodes
//
// Slurm does not read local.conf itself. It refuses a second line for a partition or a node, and a name that no
// node has. It also deletes the jobs of a partition that is missing.
//
// Slurm cannot check a configuration without using it. So settings count as accepted once a controller has run with
// them. If they end the controller, its next start has the accepted ones.
//
// The manual: docs/reference/schedulers.md. Decisions: docs/design/images.md.
package slurmconf
