// Package agent makes one host match its assignment, which lists the nodes, networks, disks and images that the host
// should have. In each round, the agent reads all of vcn's objects on the host and compares them with the assignment.
// It starts a step for each difference, and reports what it has found.
//
//	new assignment ──────┐
//	event of a VM ───────┼─▶ observe ─▶ diff ─┬─▶ steps
//	end of a step, timer ┘                    └─▶ Source.Report
//
// The comparison is a pure function in diff.go. Each step runs in its own goroutine. A step that fails is retried with
// backoff, and a step that the assignment no longer needs is cancelled.
//
// Callers can rely on the following:
//
//   - After a start, the agent removes nothing until a Raft peer has answered.
//   - At most one step runs for each object, and every step can be repeated safely.
//   - The agent reports an object as present while a step for it runs, so the leader does not reuse its resources.
//   - Stopping the agent leaves nodes, networks and disks as they are. Only BeginShutdown powers the nodes off.
//
// See docs/design/agent.md.
package agent
