// Package vitals holds what a host observes of its own work. The cluster measures it and spreads it by
// gossip, which needs neither a leader nor a disk. The doctor reads it.
//
//	disk, log, probes ─▶ cluster ─▶ advert ─▶ gossip ─▶ daemon/doctor
package vitals
