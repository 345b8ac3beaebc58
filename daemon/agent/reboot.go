package agent

import (
	"context"
	"fmt"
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
		act.object.State, act.object.Message = model.ObjWaiting, "it waits until its last guests are removed"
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

// testGuestResult is how the last test guest has fared.
type testGuestResult struct {
	reboot string // after which it ran
	err    error
}

// diffTestGuest proves that the host can run a guest after its reboot. A failure is reported also while the next try runs.
func diffTestGuest(in diffInput) []action {
	reboot, last := in.assign.TestGuest, in.testGuest
	if !in.live || reboot == "" || !in.testsGuests {
		return nil
	}
	act := action{key: model.KindTestGuest + "/" + reboot, object: model.Object{Kind: model.KindTestGuest, ID: reboot}}
	switch {
	case last.reboot != reboot:
		act.object.State, act.object.Message = model.ObjWorking, "it is starting a test guest"
	case last.err != nil:
		act.object.State, act.object.Message = model.ObjFailed, last.err.Error()
	default:
		act.object.State = model.ObjReady
		return []action{act}
	}
	act.what, act.run = "run test guest", runTestGuest(reboot)
	return []action{act}
}

func runTestGuest(reboot string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		err := a.cfg.TestGuests.RunTestGuest(ctx)
		if err != nil {
			err = fmt.Errorf("its test guest fails: %w", err)
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.testGuest = testGuestResult{reboot, err}
		return err
	}
}
