// Package fsm is the replicated truth: hosts, reservations and their states, leases of identifiers,
// volumes, placements with generations, images, tokens, events and idempotency keys, as one
// deterministic state machine under Raft.
//
//	leader: plan on View ──▶ Encode(Command, now) ──Raft──▶ Apply: check everything again, then change
//	                                                          │
//	agents ◀── AssignmentFor(host) ◀── WatchHost ◀── store ◀──┤
//	   └── HostReport ──Raft──▶ Apply ──▶ settle ─────────────┘
//
// Callers may rely on this:
//
//   - A command is applied whole or not at all. Apply checks every invariant again.
//   - Nothing here reads a clock, random numbers, the environment or the network. Time and random
//     values arrive inside commands. No order of a map reaches the state.
//   - A log entry always does what it did when it was written, also after an upgrade.
//   - A View is one version of the state. It never changes, and costs nothing.
//
// Package model has the rows. The name of a file here begins with its subject, and SUBJECT_cmd_NAME.go is a command:
//
//	access_        what a command gives and takes away, and how that is repeated after a restore
//	account_       the users of a cluster: their names, uids, homes, codes and links
//	assignment_    the work that each host is told
//	calendar_      the bookings of hosts over time, and whether there is room
//	disk_          disks, data volumes and their copies; only disk_deletion.go lets data go
//	host_, image_  hosts and stores; images and rolls
//	log_, store_   entries, formats and their rules; tables, transactions, events and snapshots
//	network_       VLANs, subnets and addresses
//	node_          the operations of a node, one file each
//	ownership_     owners, co-owners and sharing; ownership.go says whose each object is
//	project_       people, roles, quotas, budgets and the ledger; only project_limits.go refuses by a limit
//	recovery_      a restored state, until it has caught up with its hosts
//	reservation_   from booking to the end; reservation_settle.go brings a record up to the rest of the state
//	site_          settings, keys and the clock
//
// view.go is for readers, and tests call invariants.go after each command. docs/design/fsm.md has the decisions.
package fsm
