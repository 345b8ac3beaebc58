// Package fsm is the deterministic state machine that holds the control state: hosts, reservations, volumes,
// images, people and events. Raft delivers the same commands to every peer. Package model defines the rows.
//
//	leader ─▶ Encode(Command, now) ─▶ Raft ─▶ Apply ─▶ View ─▶ AssignmentFor(host) ─▶ agent
//
// Callers can rely on the following, and new code must preserve it:
//
//   - Apply checks each command again, and applies it either completely or not at all.
//   - The package reads no clock, random numbers, environment or network. The time and all random values arrive
//     inside commands. The iteration order of a map never affects the state.
//   - A log entry keeps the effect that it had when it was written, even after an upgrade.
//   - A View is an immutable version of the state, and is cheap to take.
//
// After each command, hooks enforce the rules that concern many commands. One table lists the hooks in their order.
//
// A file's name begins with its subject, and a file named SUBJECT_cmd_NAME.go contains a command:
//
//	access_        grants and revocations, which a restore has to repeat
//	account_       the accounts in clusters, with their names, UIDs and personal links
//	assignment_    what each host is told to run
//	calendar_      booked capacity over time
//	disk_          disks, data volumes and copies; only disk_deletion.go deletes data
//	host_, image_  hosts and stores; images and rolls
//	log_, store_   log entries and formats; tables, transactions and snapshots
//	network_       VLANs, subnets and addresses
//	node_          the operations on a node
//	ownership_     owners, co-owners and sharing
//	project_       people, roles, quotas, budgets and the ledger
//	recovery_      the mode in which a restored state catches up with the hosts
//	reservation_   a reservation from booking to end; start with reservation_settle.go
//	site_          settings, keys and the clock
//
// See docs/design/state.md for the design, and docs/developing.md for how to add a command.
package fsm
