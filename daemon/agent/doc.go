// Package agent makes one host hold what the replicated state assigns to it. Whatever
// woke it, it reads all of vcn's objects on the host, compares them with the assignment,
// starts steps for the differences, and reports what it sees.
//
//	Source.Assignment (long poll) ─┐                      ┌─▶ steps: one goroutine per object,
//	domain events ─────────────────┼─▶ observe ─▶ diff ───┤    bounded, cancelled when unwanted,
//	a step ended, resync tick ─────┘   (drivers)  (pure)  │    retried with backoff; those in
//	                                                      │    nodes go through hostops.Guests
//	                                                      └─▶ report ─▶ Source.Report
//
// What callers may rely on:
//
//   - Nothing is removed before a Raft peer has answered since the start.
//   - Each object has at most one step at a time, and every step can be repeated.
//   - An object is reported as held as long as a step for it runs.
//   - Ending the agent leaves guests, links and disks as they are. Only BeginShutdown powers them off.
//
// Decisions: docs/design/agent.md.
package agent
