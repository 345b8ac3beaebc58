package model

import (
	"time"

	"vcn/api"
)

const (
	// ShutdownReminder is how long before a shutdown of the site its users are warned again.
	ShutdownReminder = 30 * time.Minute
	// HostsReturnMax is how long clusters wait for missing hosts after a shutdown of the site.
	HostsReturnMax = 30 * time.Minute
)

// Shutdown is a maintenance of all hosts; see fsm/site_shutdown.go.
type Shutdown struct {
	Maintenance
	Within   time.Duration // for stopping; workers have half of it
	Reminded bool          `json:",omitzero"`
	Stage    api.ShutdownStage
	Index    uint64 `json:",omitzero"` // Raft index at which the stage "starting" began
	// WaitUntil is when frontends wait no longer for their workers, or in the stage "starting" clusters for their
	// hosts. It is zero once the frontends have stopped waiting.
	WaitUntil time.Time `json:",omitzero"`
}

// Text describes the shutdown to owners and users.
func (s *Shutdown) Text() string { return "the site is shut down " + s.Span() + ": " + s.Reason }

// Delays reports whether a booking was to begin during the shutdown.
func (s *Shutdown) Delays(r *Reservation) bool {
	beginsEarlier := s.Stage == api.ShutdownPlanned && r.Start.Before(s.Start)
	return r.State == api.StateBooked && s.Meets(r) && !beginsEarlier
}

// Halt has the Raft indexes from which on the nodes of a cluster are to be off for a shutdown of the site. 0: not yet.
type Halt struct{ Workers, Frontend uint64 }

// Halted reports whether the cluster stops, or has stopped, for a shutdown of the site.
func (r *Reservation) Halted() bool { return r.Halt.Workers != 0 }

// HaltIndex returns the Raft index from which on a node is to be off for a shutdown of the site, or 0.
func (r *Reservation) HaltIndex(n *Node) uint64 {
	if n.Role == api.RoleFrontend {
		return r.Halt.Frontend
	}
	return r.Halt.Workers
}

// MayHaveGuests reports whether hosts may run nodes of the cluster.
func (r *Reservation) MayHaveGuests() bool {
	stopping := r.State == api.StateEnding && r.Bound && !r.NodesGone
	return r.Running() || stopping
}
