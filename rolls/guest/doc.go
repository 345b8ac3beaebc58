// Package guest has the command line of vcn-guest, which runs as root in nodes.
//
//	host's agent ─ guest agent ─▶ live                 package live
//	                              in-use, queue-wait   package activity
//	                              slices usage, end    package limits
//	                              inventory            package inventory
//	                              space                package node
//	                              run order            package run
//	hooks of rolls ─────────────▶ accounts, homes      package accounts
//	                              broadcast            package node
//	                              open-jobs            package jobs
//	                              slurm-queue          package slurmqueue
//	                              slurm-settings       package slurmconf
//	                              job-ids              package jobids
//	                              owners               package owners
//	systemd ────────────────────▶ slices watch         package limits
//	                              app-guard            package appguard
//	                              run supervise        package run
//	                              material             package material
//	                              slurm-users          package associations
//	                              upkeep               package upkeep
//	host ─ ssh, as an account ──▶ user-jobs            package jobs
//
// vcn-init shares the packages edits and passwd, and hosts share guestapi and jobqueue. The program imports
// little else of vcn, so that other changes leave the digests of images alone.
//
// Package rolls tests the commands, together with the scripts that call them.
//
// Decisions: docs/design/images.md.
package guest
