package model

import (
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/plaintext"
)

// Released formats store some facts only as sentences. This file alone reads them. Its texts are part of those
// formats, and never change; a test pins them.
const (
	storedDrained   = "shut down after it was drained"
	storedEvicted   = "stopped to start on another host"
	storedForReboot = "stopped for the reboot of its host"
	storedLent      = "powered off to make room for the frontend, and waits for room"
	storedHeldBack  = "; held back: "
	storedNoDisk    = "volume "
	storedCordon    = "under maintenance until "
	// WaitedInVain begins the message of a reservation that has failed on the waitlist.
	WaitedInVain = "nothing came free in time: "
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
	OffLent             // its frontend has its room
)

var storedOffCauses = [...]string{OffDrained: storedDrained, OffEvicted: storedEvicted, OffLent: storedLent}

// OffCause returns why the node is to be off.
func (p *Power) OffCause() OffCause {
	switch {
	case !p.Off:
		return NotOff
	case p.Last == storedDrained:
		return OffDrained
	case p.Last == storedEvicted, p.Last == storedForReboot:
		return OffEvicted
	case p.Last == storedLent:
		return OffLent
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

// FailedWaiting reports whether a reservation has failed on the waitlist.
func FailedWaiting(r *api.Reservation) bool {
	return r.State == api.StateFailed && strings.HasPrefix(r.Message, WaitedInVain)
}

// CordonReason returns the reason with which the leader cordons a host for m.
func (m *Maintenance) CordonReason() string {
	return plaintext.Clip(storedCordon+m.End.Format(time.RFC3339)+": "+m.Reason, api.ReasonBytesMax, "")
}

// endInCordonReason returns the end of the maintenance that a reason from CordonReason names.
func endInCordonReason(reason string) (time.Time, bool) {
	head, _, more := strings.Cut(reason, ": ")
	end, err := time.Parse(storedCordon+time.RFC3339, head)
	return end, err == nil && more
}

// MaintenanceReason returns the end and the operator's reason of the maintenance that owns a cordon.
func (c Cordon) MaintenanceReason() (end time.Time, reason string, ok bool) {
	end, ok = endInCordonReason(c.Reason)
	_, reason, _ = strings.Cut(c.Reason, ": ")
	return end, reason, ok && c.Owner == api.CordonByMaintenance
}
