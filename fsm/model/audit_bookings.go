package model

import "time"

// AuditedBookings is what the audit trail keeps of a command so that owners can be told if a restore loses it.
type AuditedBookings struct {
	Made *AuditedBooking `json:",omitempty"`
	// Changed has the reservations that have got another name, slot or address before their start, each alone.
	Changed []AuditedBooking `json:",omitempty"`
	// Ended has the ids of the reservations that the command has ended.
	Ended []string `json:",omitempty"`
}

// AuditedBooking describes the reservations that one command has booked. ID is of the one that starts last.
// Name is that of their series, if they have one.
type AuditedBooking struct {
	ID, Name, Project string
	Count             int
	Start, End        time.Time // of all of them
	Mail              string    `json:",omitempty"` // where its notifications go
}
