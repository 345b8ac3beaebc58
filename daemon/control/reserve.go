package control

import (
	"context"
	"errors"
	"fmt"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Reserve books a cluster. Errors are *api.Problem where the owner can do something about them.
func (c *Control) Reserve(ctx context.Context, who caller.Caller, spec api.Spec) (*model.Reservation, error) {
	if spec.Slot.Repeat != "" {
		return nil, api.Invalid("this is a series", []api.FieldError{{Field: "slot.repeat", Value: spec.Slot.Repeat, Want: "nothing here"}})
	}
	if len(spec.Each) > 0 {
		return nil, api.Invalid("these are several clusters", []api.FieldError{{Field: "each", Want: "nothing here"}})
	}
	spec = settled(spec, who)
	if err := c.checkMounts(who, spec.Project, spec.Volumes); err != nil {
		return nil, err
	}
	q, done, err := c.begin(ctx, who.Key, spec.Project, spec.Defaults())
	if err != nil {
		return nil, err
	}
	defer done()
	return c.reserve(ctx, q, &plan.Reserve{Spec: spec, Owner: who.Owner(), Asked: q.Requested})
}

// reserve commits a request for one cluster. If hosts have no room, the state remembers that for the operator.
func (c *Control) reserve(ctx context.Context, q request, a *plan.Reserve) (*model.Reservation, error) {
	r, err := c.commitAsk(ctx, q, a)
	v := c.cfg.State.View()
	if refused, ok := a.Refused(v, err); ok && v.TakesRefusal(refused.Project, refused.Name, c.now()) {
		// Without the request's trace: the caller has changed nothing.
		if _, err := c.apply(caller.WithTrace(ctx, nil), fsm.RefusalNote{Request: refused}); err != nil {
			c.cfg.Log.Warn("cannot record a refused request", "project", refused.Project, "name", refused.Name, "err", err)
		}
	}
	return r, err
}

// Waste returns the booked, used and refused hours of the last weeks.
func (c *Control) Waste(weeks int) api.Waste { return plan.Waste(c.cfg.State.View(), weeks, c.now()) }

// settled returns a specification with its project, and with its defaults except for the sizes that the planner chooses.
func settled(spec api.Spec, who caller.Caller) api.Spec {
	spec = spec.DefaultsExceptSizes()
	if spec.Project == "" {
		spec.Project = who.Project
	}
	return spec
}

// ReserveWait books a cluster or, if it does not fit now, puts it into the waitlist. It then
// starts as soon as it fits, at the latest waitFor after its earliest start.
func (c *Control) ReserveWait(ctx context.Context, who caller.Caller, spec api.Spec, waitFor string) (*model.Reservation, error) {
	spec = settled(spec, who)
	if err := c.checkMounts(who, spec.Project, spec.Volumes); err != nil {
		return nil, err
	}
	q, done, err := c.begin(ctx, who.Key, spec.Project, struct {
		Spec    api.Spec
		WaitFor string
	}{spec.Defaults(), waitFor})
	if err != nil {
		return nil, err
	}
	defer done()
	return c.reserve(ctx, q, &plan.Reserve{Spec: spec, Owner: who.Owner(), WaitFor: &waitFor, Asked: q.Requested})
}

// DryRun returns what Reserve would book now, and books nothing.
func (c *Control) DryRun(ctx context.Context, who caller.Caller, spec api.Spec) (api.Plan, error) {
	spec = settled(spec, who)
	if err := c.checkMounts(who, spec.Project, spec.Volumes); err != nil {
		return api.Plan{}, err
	}
	return c.show(ctx, &plan.Reserve{Spec: spec, Owner: who.Owner()})
}

// show returns what an ask would book.
func (c *Control) show(ctx context.Context, a plan.Ask) (api.Plan, error) {
	p, err := c.preview(ctx, a)
	if err != nil {
		return api.Plan{}, err
	}
	shown := c.planner.Show(p.Proposal, c.now())
	shown.Cost = p.before.CostOf(p.after, c.now(), p.Booked()...)
	return shown, nil
}

// Release ends a reservation, whatever its state.
func (c *Control) Release(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error) {
	if err := c.checkCluster(who, caller.Release, id); err != nil {
		return nil, err
	}
	res, err := c.apply(ctx, fsm.ReservationRelease{ID: id, By: who.Name})
	return c.answer(id, res, err)
}

// answer returns the reservation that a command has changed, or the refusal of the command.
func (c *Control) answer(id string, res fsm.Result, err error) (*model.Reservation, error) {
	if errors.Is(err, fsm.ErrNotFound) {
		return nil, problem(plan.NoReservation(id))
	}
	if err != nil {
		return nil, problem(err)
	}
	if res.Reservation != nil {
		return res.Reservation, nil
	}
	r, ok := c.cfg.State.View().Reservation(id)
	if !ok {
		return nil, fmt.Errorf("look at %s: it is gone", id)
	}
	return &r, nil
}
