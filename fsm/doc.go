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
// Where things are:
//
//	cmd_*.go                  one command each
//	layout.go                 which nodes a specification means
//	schema.go, store.go       how a table is registered, and the first tables; table.go has their versions
//	disk.go, location.go      a served disk, and where it is; homedisk.go has that of the homes
//	deletion.go               the one place where data may go; keptdisks.go judges what hosts have after a restore
//	watch.go, witness.go      waking callers that wait for a change, and telling the audit trail of it
//	amounts.go                the sizes in stored rows as Amounts
//	promise.go                what a reservation holds of hosts over time
//	admit.go, timeline.go     whether there is room, and what is held of each host
//	share.go, quota.go        what a row holds of its project's quota, and whether more fits; held.go shows it
//	enforce.go, budget.go     the one place where limits refuse a command; approval.go goes beyond them
//	identify.go, pools.go     identifiers; address.go has the public addresses that last
//	settle.go and phases.go, leaving.go, plug.go, ending.go, power.go, period.go, warn.go, renewing.go, handover.go, rollout.go,
//	extra.go, idle.go         bringing a reservation up to what is known
//	ledger.go, meter.go       what was booked and used, by day, and what accrues to it
//	assignment.go, view.go    what hosts are told, and all other reading
//	snapshot.go               the whole state, written and read
//	invariants.go             what must never be true; tests call it after each command
//
// The life of a reservation and all decisions are in docs/design/fsm.md.
package fsm
