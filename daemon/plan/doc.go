// Package plan turns a request into the commands that carry it out, and decides what is booked where and when.
// It knows nothing of Raft or HTTP, and starts no goroutines.
//
//	Ask ─▶ Planner.Propose ─▶ Proposal with Steps ─▶ the caller commits each command ─▶ Planner.Land
//
// An Ask is a request from a user or from a task of the leader, such as Reserve, Change or Bind. Other packages
// supply their own planning logic through Decide or Allocate.
//
// Propose plans an Ask on the latest state. If future bookings have to move to other hosts first, those moves are the
// first steps of the proposal. The capacity of a step counts as taken until the caller reports the outcome with Land.
// Preview plans in the same way but holds no capacity, which suits a dry run. IDs and secrets are random, so two plans
// for the same Ask are not identical.
//
// A *Refusal explains to the user why a request is impossible. If Stale reports true for an error, the state has
// changed during planning, and the caller should propose again.
//
// planner.go and propose.go contain this mechanism. The names of most other files begin with their subject:
//
//	reservation  booking, resuming, the waitlist     node     hardware and moves of nodes
//	change       changes to a reservation            disk     data volumes, homes and stores
//	offer        alternatives to a request           image    recipes, packages and builds
//	reseat       moving future bookings              host     drains, maintenance and loss
//	refusal      reasons, and what would fit         project  quotas, limits and approvals
//	inventory    the bookings of each host           account  the accounts in clusters
//	calendar     what users see of the bookings      series   repeating reservations
//
// See docs/design/planning.md.
package plan
