// Package simulate answers "what if": it replays requests, of a calendar or of a trace
// of batch jobs, against a set of hosts and a policy. It reports how many requests were
// accepted, how long they waited and how much of the hosts was used.
//
//	Calendar, Trace, Synthesize ──▶ []Request ┐
//	Scale, hosts of the caller  ──▶ []Host    ┴▶ Scenario ──▶ Run
//	                                                           │
//	  next of: a job ends, a request comes, control's Step is due
//	     │                              virtual clock ──▶ control.Config.Now
//	     ├─ ends:   Release, then the hosts report that they are clean
//	     ├─ due:    Step: provisioning begins, the waitlist is served
//	     └─ comes:  Reserve | ReserveWait | Offers+TakeOffer ──▶ daemon/control ──▶ fsm.FSM in memory
//	                                                           │
//	                                          tally ──▶ Report ◀┘
//
// If jobs share clusters, sharing plays instead: its hosts run nodes, and each cluster has a scheduler. The clusters are
// those of a day (daysOf), or stand for the whole trace (bookStanding, splitSite).
//
// The same scenario gives the same Report, byte for byte. Guests are not simulated.
//
// Bounds: RequestsMax, HostsMax, NodesKeptMax (it keeps memory within some gigabytes),
// spanMax of time, and swf's own limits of a trace. When the context ends, Run ends
// within one request's planning.
//
// Decisions, and the words of a report: docs/design/planning.md.
package simulate
