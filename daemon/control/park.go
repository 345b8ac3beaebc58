package control

import (
	"context"
	"errors"

	"vcn/api"
	"vcn/api/warning"
	"vcn/api/wording"
	"vcn/daemon/patch"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Park ends a reservation now and keeps its volumes.
func (c *Control) Park(ctx context.Context, who caller.Caller, id string, req api.ParkRequest) (*model.Reservation, error) {
	if err := c.checkCluster(who, caller.Release, id); err != nil {
		return nil, err
	}
	if r, ok := c.cfg.State.View().Reservation(id); ok && req.For == "" && r.Spec.AtEnd != nil {
		req.For = r.Spec.AtEnd.ParkFor
	}
	req = req.Defaults()
	if errs := req.Validate(); len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	if r, ok := c.cfg.State.View().Reservation(id); ok && !r.Kept && (r.State == api.StateBooked || r.State == api.StateWaitlisted) {
		return nil, advise(api.CodeConflict, r.Name+" is "+string(r.State)+": it has no disks yet that could be kept", wording.Run("to give it up", "release "+r.Name))
	}
	keep, _ := api.ParseDuration(req.For) // it was validated
	res, err := c.apply(ctx, fsm.ReservationPark{ID: id, By: who.Name, For: keep})
	switch {
	case errors.Is(err, fsm.ErrNoCapacity):
		p := advise(api.CodeNoFit, "its volumes cannot be kept for so long",
			api.Step("park it for a shorter time%s, because others have booked the storage later", api.Hint("--for")))
		p.Reasons = []string{reasonOf(err)}
		return nil, p
	case errors.Is(err, fsm.ErrInvalid):
		want := api.Textf("1h to %s, which is the longest that this site allows%s", c.Policy().ParkMax, api.Hint("vcnctl policy show"))
		return nil, api.Invalid("the cluster cannot be parked for that long", []api.FieldError{api.WrongField("for", req.For, want)})
	}
	return c.answer(id, res, err)
}

// Resume books a parked reservation for a new slot.
func (c *Control) Resume(ctx context.Context, who caller.Caller, id string, slot api.Slot) (*model.Reservation, error) {
	r, ok := c.cfg.State.View().Reservation(id)
	if !ok {
		return nil, problem(plan.NoReservation(id))
	}
	if err := c.checkNewSlot(who, &r); err != nil {
		return nil, err
	}
	q, done, err := c.begin(ctx, who.Key, r.Project, struct {
		ID   string
		Slot api.Slot
	}{id, slot})
	if err != nil {
		return nil, err
	}
	defer done()
	return c.commitAsk(ctx, q, &plan.Resume{ID: id, Slot: slot, Asked: q.Requested})
}

// PlanResume returns what Resume would book, and books nothing.
func (c *Control) PlanResume(ctx context.Context, who caller.Caller, id string, slot api.Slot) (api.Plan, error) {
	v := c.cfg.State.View()
	r, ok := v.Reservation(id)
	if !ok {
		return api.Plan{}, problem(plan.NoReservation(id))
	}
	if err := c.checkNewSlot(who, &r); err != nil {
		return api.Plan{}, err
	}
	shown, err := c.show(ctx, &plan.Resume{ID: id, Slot: slot})
	if err != nil {
		return shown, err
	}
	shown.Warn(patch.Warning(c.planner, v, &r, shown.Start, shown.End))
	if lost := v.LostDataText(&r); lost != nil { // the other warnings are about a start that does not happen
		shown.Warning, shown.WarningDetails = "", nil
		shown.Warn(warning.DataLost(lost))
	}
	return shown, nil
}
