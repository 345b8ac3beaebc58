package model

import (
	"slices"
	"time"

	"vcn/api"
)

// LateTrailsMax is how long after a restore the audit trail of a host that returns still counts.
const LateTrailsMax = 30 * 24 * time.Hour

// LostRange is the part of the log that one restore has given up: the entries between two Raft indexes.
type LostRange struct {
	After, Before uint64
	Gap           Gap
}

// Has reports whether an entry is in the range.
func (r LostRange) Has(index uint64) bool { return r.After < index && index < r.Before }

// LostLog has the ranges of a state's recent restores, the earliest first.
type LostLog []LostRange

// Has reports whether an entry is in one of the ranges.
func (l LostLog) Has(index uint64) bool {
	return slices.ContainsFunc(l, func(r LostRange) bool { return r.Has(index) })
}

// Last returns the range of the last restore. It is zero if there was none.
func (l LostLog) Last() LostRange {
	if len(l) == 0 {
		return LostRange{}
	}
	return l[len(l)-1]
}

// From returns a time that is before all lost entries.
func (l LostLog) From() time.Time {
	if len(l) == 0 {
		return time.Time{}
	}
	return l[0].Gap.From
}

// AuditedCommand is what an audit trail knows of a command.
type AuditedCommand struct {
	Entry api.AuditEntry
	// Requested is false for what vcn has done by itself.
	Requested bool
	Access    []AccessChange
	Bookings  *AuditedBookings // nil if it has neither booked nor ended a reservation
	// Partial says that Access may lack something, as in entries of release 0.4 and earlier.
	Partial bool
}
