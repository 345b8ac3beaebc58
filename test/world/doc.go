// Package world plays whole clusters of hosts with their users, one after the other, in one thread
// and in virtual time. A seed decides all that happens, so that whatever goes wrong can be played
// again.
//
//	seed ─▶ sched ─▶ the next event ─▶ people   reserve, change, park, resume, release …
//	                                   faults   crashes, power, cables, disks, clocks, upgrades …
//	                                   host     agent.Look ─▶ steps ─▶ drivers ─▶ hostops/fake
//	                                   duties   control.Task ─▶ log ─▶ fsm
//	                                     │
//	                    after each step  ▼          when faults are over
//	                     safety: what must never be ─▶ liveness: what must come true
//	                     every five minutes: the doctor has a finding while a reservation stands still,
//	                     and the leader has no old debt
//
// Real are the replicated state, the planner, the leader's tasks, and the agent.
// The log, gossip, files, hypervisors, storage and clocks are simulated.
//
// Everything that waits is an actor: a goroutine that stands still until its event comes. Between
// two of its waits nobody else runs. The process that it belongs to may end at each of them.
//
// docs/design/testing.md has the reasons, docs/developing.md says how to run it.
package world
