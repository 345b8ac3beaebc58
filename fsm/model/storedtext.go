package model

import "strings"

// Released formats store some facts only as sentences. This file alone reads them. Its texts are part of those
// formats, and never change; a test pins them.
const (
	storedDrained  = "shut down after it was drained"
	storedEvicted  = "stopped to start on another host"
	storedHeldBack = "; held back: "
	storedNoDisk   = "volume "
	// DataGone is a host's message about a volume that it had made, and does not find any more.
	DataGone = "its data is gone from this host's storage"
)

// OffCause says why a node is to be off.
type OffCause int

// The causes.
const (
	NotOff     OffCause = iota
	OffByOwner          // a power command
	OffDrained          // it leaves its cluster, or gets a new disk
	OffEvicted          // it leaves its host
)

var storedOffCauses = [...]string{OffDrained: storedDrained, OffEvicted: storedEvicted}

// OffCause returns why the node is to be off.
func (p *Power) OffCause() OffCause {
	switch {
	case !p.Off:
		return NotOff
	case p.Last == storedDrained:
		return OffDrained
	case p.Last == storedEvicted:
		return OffEvicted
	}
	return OffByOwner
}

// Missing reports whether the object is such a volume.
func (o *Object) Missing() bool { return o.State == ObjFailed && o.Message == DataGone }

// EndReason returns why a reservation ends, without the hosts that hold it back.
func (r *Reservation) EndReason() string {
	reason, _, _ := strings.Cut(r.Message, storedHeldBack)
	return reason
}

// EndMessage returns the Message of an ending reservation that is held back for a reason, or for none.
func (r *Reservation) EndMessage(heldBack string) string {
	if heldBack == "" {
		return r.EndReason()
	}
	return r.EndReason() + storedHeldBack + heldBack
}

// AwaitsDisk reports whether a node's host waits only because the state has not seen the node's disk served.
func (o *Object) AwaitsDisk() bool { return o.NoDisk || strings.HasPrefix(o.Message, storedNoDisk) }
