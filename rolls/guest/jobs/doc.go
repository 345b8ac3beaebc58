// Package jobs shows an account's Slurm jobs to vcn's pages, and runs web applications as jobs. It runs as the account.
//
//	          frontend                                worker
//	host ─ssh─▶ Answer ── sbatch ───────────────────▶ Serve ──▶ the roll's command
//	host ─ssh─▶ ~/.vcn-apps/APP.sock ◀─── ssh -R ─────┘ └─────▶ $VCN_SOCKET
//
// Both sockets are in directories that only the account can enter. No port is open, and there is no password.
//
// Three things run as root. FollowOpenJobs sets the limits of jobs that have asked for none. UpdateHistory keeps the
// last jobs of each account, and UpdateUse sums up what they have held. Hosts fetch both.
//
// Decisions: docs/design/access.md and docs/design/autoscaling.md.
package jobs
