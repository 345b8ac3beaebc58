package plan

import (
	"sync"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// drainStart is the site at the moment when the nodes and disks of a host begin to leave. By then the leader has moved
// the host's future bookings away. Disks and nodes are both placed from this start, so each must clone what it changes.
type drainStart struct {
	way *givingWay // the bookings that have moved
	// before and after are the inventory without and with those moves. In both, nothing new may go to the host.
	before, after *placement.Inventory
}

// lazyDrainStart returns a function that computes the start of a drain on its first call. That takes long on a host with
// many bookings, and is not needed if no node or disk has to move.
func lazyDrainStart(v *fsm.View, inv *placement.Inventory, h *model.Host, now time.Time) func() drainStart {
	return sync.OnceValue(func() drainStart {
		start := drainStart{way: &givingWay{}, before: inv.Without([]string{h.ID})}
		start.after = start.before.Clone()
		start.way.leave(v, h, now)
		if !h.MustBeEmpty() {
			start.way.vacate(v, start.after, h, now)
		}
		return start
	})
}
