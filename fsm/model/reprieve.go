package model

import (
	"time"

	"vcn/api"
)

const (
	// OutageMin is the shortest outage of the site that is recorded. An election or a restart of vcnd takes less.
	OutageMin = time.Minute
	// LongOutage is the length of an outage of the site beyond which a reprieve follows.
	LongOutage = time.Hour
	// ReprieveLength is how long no existing data expires after a long outage or a restore.
	ReprieveLength = 7 * 24 * time.Hour
)

// Reprieve is a time in which data is kept beyond its expiry, free of charge. See fsm/disk_reprieve.go.
type Reprieve struct {
	From, Until time.Time
	// Cause says why nobody could reach the data. It is empty if the whole site was out of service.
	Cause string `json:",omitempty"`
}

// Renews reports whether a reprieve for unreachable data only continues this one, of which the owner has been told.
func (p Reprieve) Renews(cause string, now time.Time) bool {
	return cause != "" && p.Cause != "" && p.Until.After(now)
}

// Extended returns the reprieve of data whose end moves from end to until. A reprieve that lasted until that end goes on.
func (p Reprieve) Extended(end, until time.Time, cause string) Reprieve {
	if p.Until.Equal(end) {
		return Reprieve{p.From, until, cause}
	}
	return Reprieve{end, until, cause}
}

// AskedUntil returns until when the slot and the specification keep the disks.
func (r *Reservation) AskedUntil() time.Time { return r.End.Add(r.Grace + r.Spec.ParkFor()) }

// Reprieved reports whether a reprieve keeps the disks for longer than the owner has asked. The end of the slot then
// parks the cluster. A release still deletes it.
func (r *Reservation) Reprieved() bool {
	if r.Reprieve.Until.IsZero() || !r.KeepsDisks() && r.State != api.StateBooked {
		return false
	}
	return r.State != api.StateParked && r.Reprieve.Until.After(r.AskedUntil())
}
