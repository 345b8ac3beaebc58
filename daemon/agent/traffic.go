package agent

import (
	"maps"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// Access to files lasts while a transfer moves. The host sees each kind of transfer in the meters of the frontend's
// network, also one that passes no vcnd.

// transferPause is how long a transfer may rest and still count as moving.
const transferPause = 2 * api.LoadStep

// traffic has the nodes through which a transfer moves, each with the last sample that showed it.
type traffic map[hostops.LeasedNode]time.Time

// after returns when a node's transfer has last moved, given a new sample. ok is false if none moves. Work on the disk
// begins no transfer, but keeps one moving: rsync reads a large file for minutes before it sends the rest.
func (t traffic) after(n hostops.LeasedNode, s api.LoadSample, at time.Time) (last time.Time, ok bool) {
	last, moved := t[n]
	if s.NetworkBytes >= loadNetworkBytes || moved && s.DiskBytes >= busyBytesPerSecond {
		return at, true
	}
	return last, moved && at.Sub(last) <= transferPause
}

// setTraffic has the host report if a transfer has begun or ended. The caller holds a.mu.
func (a *Agent) setTraffic(now traffic) {
	if !maps.EqualFunc(a.traffic, now, func(time.Time, time.Time) bool { return true }) {
		a.poke()
	}
	a.traffic = now
}

// transferring reports whether a node is the frontend of an access to files through which a transfer moves.
func (in diffInput) transferring(n model.NodeWork) bool {
	_, moves := in.traffic[leasedNode(n)]
	return moves
}
