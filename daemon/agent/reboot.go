package agent

import (
	"context"
	"maps"
	"slices"

	"vcn/fsm/model"
)

// diffReboot follows an order to reboot. The order names a boot, so the host does not follow it again when it is back.
// The kept assignment does not count, because its order may have been withdrawn.
func diffReboot(in diffInput) []action {
	order := in.assign.Reboot
	if !in.live || order.ID == "" || order.BootID != in.bootID {
		return nil
	}
	act := action{key: model.KindReboot + "/" + order.ID, object: model.Object{Kind: model.KindReboot, ID: order.ID, State: model.ObjWorking}}
	switch {
	case in.rebootBegun == order.ID:
	case slices.ContainsFunc(slices.Collect(maps.Values(in.seen.domains)), up):
		act.object.State, act.object.Message = model.ObjWaiting, "a node still runs on it"
	default:
		act.what, act.run = "reboot host", rebootHost(order)
	}
	return []action{act}
}

func rebootHost(order model.RebootOrder) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if err := a.cfg.Reboot(ctx); err != nil {
			return err
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.rebootBegun = order.ID
		return nil
	}
}
