package fsm

import "time"

// Event is something that happened.
type Event struct {
	Index       uint64 // Raft index; unique with Sub
	Sub         int
	Time        time.Time
	Project     string `json:",omitempty"` // of a data volume; else that of the reservation
	Reservation string
	Host        string
	Kind        string
	Message     string
}
