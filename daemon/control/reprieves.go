package control

import (
	"context"
	"fmt"

	"vcn/daemon/plan"
	"vcn/fsm"
)

// reprieveUnreachable keeps the data that nobody can reach from expiring. It is a task, and the clockwork calls it
// before any deadline passes.
func (c *Control) reprieveUnreachable(ctx context.Context, v *fsm.View) (Next, error) {
	cmd, wait := plan.Reprieves(v, c.now())
	if cmd == nil {
		return Next{Poll: wait}, nil
	}
	if _, err := c.apply(ctx, *cmd); err != nil {
		return Next{Poll: clockRetryEvery, Rest: clockRetryEvery}, fmt.Errorf("keep the data that nobody can reach: %w", err)
	}
	return Next{Poll: wait}, nil
}
