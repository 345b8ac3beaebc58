package control

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// AllowRemovals is doctor --fix. It lets a recovery go on, or else lets hosts remove the disks of nodes that they keep.
func (c *Control) AllowRemovals(ctx context.Context, who caller.Caller) error {
	// A host that follows an older format would remove unknown data, too.
	v := c.cfg.State.View()
	if !v.KeepsDeleted() && slices.ContainsFunc(v.ObjectsIn(model.ObjKept), func(o fsm.HostObject) bool { return o.Kind == model.KindVolume && model.HoldsData(o.ID, o.Label) }) {
		return c.problem(fmt.Errorf("keep data volumes that the state does not know: %w", fsm.ErrFormat))
	}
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
