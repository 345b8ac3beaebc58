// Package run starts the command of a reservation once, and tells when its jobs are done.
//
//	host's agent ──▶ Order ── starts vcn-run.service ──▶ Supervise ──▶ the command, as its account
//	                   ▲                                     │    └──▶ the schedulers' hooks in jobs.d
//	                   └──────────── record, log ◀───────────┘
//	vcnctl ── ssh ──▶ Attach ◀─────────────┘
//	                    ▲
//	                    └── links to their output files ◀── jobs
//
// The record and the log are in the homes, so they outlast the frontend and the cluster.
//
// Decisions: docs/design/access.md.
package run
