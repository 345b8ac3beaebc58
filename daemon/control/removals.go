package control

import (
	"context"
	"errors"

	"vcn/fsm"
	"vcn/internal/caller"
)

// AllowRemovals is doctor --fix. It lets a recovery go on, or else lets hosts remove the disks of nodes that they keep.
func (c *Control) AllowRemovals(ctx context.Context, who caller.Caller) error {
	v := c.cfg.State.View()
	var err error
	if v.InRecovery() {
		err = c.allowMerge(ctx, v, who)
	} else {
		_, err = c.apply(ctx, fsm.RemovalsAllow{By: who.Name})
	}
	if errors.Is(err, fsm.ErrState) { // there is nothing to allow any more
		return nil
	}
	return problem(err)
}
