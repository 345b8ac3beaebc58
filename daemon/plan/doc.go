// Package plan decides what is booked where and when. It knows neither Raft nor HTTP, and starts no
// goroutine. It draws ids and secrets at random, so two plans of one Ask differ in these.
//
//	Ask ──Propose──▶ Proposal{Steps} ──▶ the caller applies each Command ──Land──▶ Planner
//	                    ▲
//	       latest state + plans that are pending
//
// An Ask is something that somebody wants. People ask for Reserve, Change, Resume, Series, Offers,
// Take, AskApproval, NewVolume, Undelete and Restore; the leader's tasks for Claim, Bind, Reseat, Elsewhere
// and SyncAccounts; both for Images, DiskMove and NewBackup. Other packages ask with Decide or Allocate.
// Propose plans an Ask on the latest state and returns the commands that make it so. Promises of
// others that have to move are the first of these commands.
// Until a Step has landed, other plans leave its room alone. Preview plans in the same way and
// keeps no room: that is a dry run.
//
// An error for which Stale is true means that the state moved under the plan: propose again.
// A *Refusal says why something is not possible, to the person who asked.
//
// planner.go and propose.go have that loop, and amounts.go converts resources. Other files begin with their subject:
//
//	reservation  new and resumed ones, series, waitlist   node       hardware, moves, the check of upTo
//	change       changes of a reservation                 disk       data volumes, homes, stores
//	offer        alternatives and their holds             image      recipes, packages, builds
//	reseat       moves of promises                        host       drain, maintenance, loss
//	refusal      causes, and what would fit               project    quotas, limits, approvals
//	inventory    what each host holds over time           account    the accounts of clusters
//	calendar     what people see of the inventory
package plan
