// Package snapshots keeps copies of the control state on several hosts, for the day when
// the Raft group or what it holds is lost. The leader makes a copy every hour, if anything
// has changed, and sends it to three hosts; each host keeps what it gets in its Store.
//
//	leader: Keeper ──▶ state changed since the last copy? ──▶ choose hosts ──Send──▶ Store of each
//	                                                                          24 hourly, 7 daily
//
// A copy has secrets, the CA's key among them. So hosts cannot ask for one: the leader
// chooses who gets it. Plain copies go only to Raft peers, and the leader has other hosts
// remove those that they have. Once the operator has set a public key, all copies are sealed
// to it. Only then do they also go to other hosts, and to the backup repository, which keeps
// as many as a host does.
package snapshots
