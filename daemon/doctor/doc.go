// Package doctor says what keeps a cluster of hosts from its work. It is pure: a Sight goes in, and
// findings come out. The API calls it for the doctor, the status and /healthz, and test/world calls it
// while faults last.
//
//	replicated state ─┐                 ┌─ leader.go   no leader, changes that do not commit
//	gossip, vitals ───┼─▶ Sight ─▶ Examine hosts.go    dead, silent, full or copied hosts
//	the leader ───────┘                 ├─ paths.go    packets of full size that are lost
//	                                    ├─ checks.go   what checks of hosts have found
//	                                    ├─ divergence.go  Raft peers whose states differ
//	                                    ├─ peers.go    hosts that are barred from the Raft group
//	                                    ├─ maintenance.go  nodes on a host under maintenance
//	                                    ├─ restores.go  restores of volumes that have failed
//	                                    ├─ ageing.go   old images, package sources that are gone
//	                                    ├─ sandbox.go  builds that are not confined
//	                                    ├─ notebooks.go  old rolls that expose notebooks
//	                                    ├─ workers.go  workers that take no jobs
//	                                    └─ work.go     images, objects and reservations
//
// The site is healthy exactly if there is no finding. No other package judges that.
//
// Advise returns what is no fault, such as the policies that autoscaling lacks. Lacks.Advice lists what a site still
// needs for production.
//
// The replicated state stands still in the worst cases, so a finding about a host rests on gossip wherever
// it can. Every limit of time is long enough for a machine that is merely busy.
//
// The comment of each check describes its findings for operators, in a list that begins with "Findings of the kind".
// test/reference generates docs/reference/doctor.md from these lists, and fails if a finding is not described.
//
// Decisions: docs/design/raft.md.
package doctor
