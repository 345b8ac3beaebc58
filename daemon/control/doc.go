// Package control does the work of the leader. It carries out requests from the API, and runs background tasks.
// On other hosts it only answers questions that change nothing, such as those about the calendar. Requests about
// people, sessions and memberships are handled by daemon/people.
//
// # Requests
//
//	httpapi ─▶ Reserve, Change, Park, … ─▶ plan.Propose ─▶ commands ─▶ Raft ─▶ fsm
//	                                            ▲                              │
//	                                            └── if the state has changed ──┘
//
// A request's method builds a plan.Ask or a command, and passes it to the code in commit.go. That code plans the request
// again if a concurrent change has made the plan invalid. problems.go converts refusals from the planner and the state
// machine into an *api.Problem. A dry run either previews the Ask, or runs the method on a copy of the state (dryrun.go).
//
// # Tasks
//
// The table in tasks.go lists all background tasks, and says what wakes each of them. Most tasks belong to one of these
// groups:
//
//	time       start and end reservations, serve the waitlist, park idle clusters, autoscale
//	hosts      detect failures, restart nodes elsewhere, drain and reboot hosts
//	data       take snapshots and backups, restore lost volumes, free disk space
//	software   build images, check for updates, patch nodes
//	people     update the accounts in clusters, send notifications
//
// A task works in rounds, and a round waits for nothing but its own commands. The same table can therefore be run in
// real time by RunLeader, by the simulator with Step, and by test/world with Begin.
//
// After an outage of the whole site, the leader commits an OutageNote before any other command (outage.go).
//
// See docs/design/planning.md for the design, and docs/developing.md for how to add a task.
package control
