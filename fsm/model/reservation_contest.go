package model

import (
	"slices"
	"time"

	"vcn/internal/jobqueue"
)

// Contest is what the plans of other clusters must know of one that competes with them for extra workers. It is in the
// state, so that a new leader goes on with a handover. docs/design/autoscaling.md has the reasons.
type Contest struct {
	// Short lists the pools of devices of which it has fewer workers than it could use. "" stands for workers without devices.
	Short []string  `json:",omitempty"`
	Held  []HeldJob `json:",omitempty"`
	// Stuck says that its scheduler does not start the waiting jobs, so that no room is freed for them.
	Stuck bool `json:",omitempty"`
}

// HeldJob is a waiting job whose room is being freed. It goes before all other jobs.
type HeldJob struct {
	Need    jobqueue.Need
	Group   string    // empty if its new workers may be of several groups
	Hosts   []string  // of each new worker
	Since   time.Time // older ones go first
	Borrows bool      `json:",omitempty"` // it may take its project beyond the share before the project's turn
}

// Equal reports whether two contests say the same.
func (c Contest) Equal(o Contest) bool {
	if c.Stuck != o.Stuck || !slices.Equal(c.Short, o.Short) {
		return false
	}
	return slices.EqualFunc(c.Held, o.Held, func(a, b HeldJob) bool {
		sameJob := a.Need == b.Need && a.Group == b.Group
		sameRoom := slices.Equal(a.Hosts, b.Hosts) && a.Since.Equal(b.Since)
		return sameJob && sameRoom && a.Borrows == b.Borrows
	})
}

// IsZero reports whether the contest says nothing.
func (c Contest) IsZero() bool { return c.Equal(Contest{}) }

// Holds reports whether room is held for a job with a need.
func (c Contest) Holds(need jobqueue.Need) bool {
	return slices.ContainsFunc(c.Held, func(h HeldJob) bool { return h.Need == need })
}
