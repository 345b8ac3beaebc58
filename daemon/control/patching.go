package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/patch"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// checkRetry is how soon the check of an image is asked for again after a refusal.
const checkRetry = 5 * time.Minute

// patchTask has images checked against the mirror, and nodes renewed that lack updates.
type patchTask struct {
	c    *Control
	last time.Time // of its last round
	// refused has when the check of an image could not be asked for, by recipe.
	refused map[string]time.Time
}

// patchTick returns the pause between two rounds in which only time has passed.
func patchTick(pace model.PatchPace) time.Duration { return min(pace.Within/120, time.Minute) }

func (t *patchTask) wakes(v *fsm.View, last lastRound) time.Duration {
	pace := v.PatchPace()
	if pace.Within == 0 {
		return Never
	}
	return min(onAnyChange(v, last), patchTick(pace)-t.c.now().Sub(t.last).Abs())
}

func (t *patchTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	pace := v.PatchPace()
	if t.last = t.c.now(); pace.Within == 0 {
		return Next{}, nil
	}
	t.checkImages(ctx, v, pace)
	trials := patch.NewTrials(v, t.last)
	for r := range v.EachReservation() {
		if !patch.Applies(v, r) {
			continue
		}
		_, failed := t.c.carryOut(ctx, patch.Next(t.c.planner, r.ID, trials))
		if failed != nil && !errors.Is(failed, plan.ErrNothingToDo) && !errors.Is(failed, fsm.ErrChanged) {
			err = errors.Join(err, fmt.Errorf("%s: %w", r.Name, failed))
		}
	}
	return Next{Rest: patchTick(pace) / 6}, err
}

func (t *patchTask) checkImages(ctx context.Context, v *fsm.View, pace model.PatchPace) {
	for _, img := range plan.ImagesToCheck(v, t.last) {
		if t.last.Sub(t.refused[img.Recipe]) < min(pace.Check(), checkRetry) {
			continue
		}
		delete(t.refused, img.Recipe)
		if _, err := t.c.carryOut(ctx, &plan.CheckImage{Origin: img}); err != nil && ctx.Err() == nil {
			t.refused[img.Recipe] = t.last
			t.c.cfg.Log.Warn("an image cannot be checked for updates now", "appliance", img.Appliance, "rolls", img.Rolls, "err", err)
		}
	}
}

// MovePatch gives the announced restart of a cluster another time.
func (c *Control) MovePatch(ctx context.Context, who caller.Caller, id string, req api.PatchMoveRequest) (*model.Reservation, error) {
	if err := c.checkCluster(who, caller.Reinstall, id); err != nil {
		return nil, err
	}
	v, now := c.cfg.State.View(), c.now()
	r, ok := v.Reservation(id)
	if !ok {
		return nil, problem(plan.NoReservation(id))
	}
	at, errs := req.Resolve(plan.Zone(r.Zone), now)
	if len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	restart := &r.Patching.Restart
	if !restart.Announced() {
		return nil, advise(api.CodeConflict, "no restart of "+r.Name+" is announced", wording.Run("to renew its frontend now", "node reinstall "+r.Name+" "+api.FrontendName))
	}
	var nodes []*model.Node
	for i := range r.Nodes {
		if slices.Contains(restart.Nodes, r.Nodes[i].NodeDisk()) {
			nodes = append(nodes, &r.Nodes[i])
		}
	}
	want := ""
	if _, conflict := patch.RestartConflict(v, nodes, at); conflict != "" {
		want = "another time, because " + conflict
	}
	if at.After(restart.Latest) && at.After(now) {
		want = "now, or a time up to " + restart.Latest.In(plan.Zone(r.Zone)).Format(time.RFC3339)
	}
	if want != "" {
		return nil, api.Invalid("", []api.FieldError{{Field: "at", Value: req.At, Want: want}})
	}
	res, err := c.apply(ctx, fsm.PatchMove{ID: id, At: at, By: who.Name})
	return c.answer(id, res, err)
}

// PatchWarning says what the policy patchWithin will do to a cluster that is resumed, or returns "".
func (c *Control) PatchWarning(r *model.Reservation) string {
	return patch.Warning(c.planner, c.cfg.State.View(), r, r.Start, r.End).Message
}
