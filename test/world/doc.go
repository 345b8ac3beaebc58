// Package world simulates whole sites with their users and faults, in virtual time. One simulated site is called a
// world. A seed determines everything that happens in a world, so every failure can be replayed.
//
// The state machine, the planner, the leader's tasks and the agents are the real code. The Raft log, gossip, files,
// hypervisors, storage and clocks are simulated.
//
//	seed ─▶ scheduler ─┬─▶ users    reserve, change, park, release, …
//	                   ├─▶ faults   crashes, power cuts, broken links, full disks, wrong clocks, …
//	                   ├─▶ hosts    agent.Look ─▶ hostops/fake
//	                   └─▶ leader   control.Task ─▶ log ─▶ fsm
//
// A world makes three kinds of checks:
//
//   - After each step, no safety rule is broken. For example, no disk has two writers.
//   - Every five minutes, the leader has no overdue work, and the doctor reports each reservation that is stuck.
//   - After the faults have ended, every reservation reaches the state that it should have at that time.
//
// Code that waits runs in a goroutine called an actor. Only one actor runs at a time, until it waits again. At each such
// wait, the world may kill the simulated process to which the actor belongs.
//
// See docs/design/testing.md for the design, and docs/developing.md for how to run and debug a world.
package world
