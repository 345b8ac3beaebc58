package control

import (
	"context"
	"errors"
	"fmt"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/internal/caller"
)

// Reserve books a cluster. Errors are *api.Problem where the owner can do something about them.
func (c *Control) Reserve(ctx context.Context, who caller.Caller, spec api.Spec) (*fsm.Reservation, error) {
	if spec.Slot.Repeat != "" {
		return nil, api.Invalid("this is a series", []api.FieldError{{Field: "slot.repeat", Value: spec.Slot.Repeat, Want: "nothing here"}})
	}
	if len(spec.Each) > 0 {
		return nil, api.Invalid("these are several clusters", []api.FieldError{{Field: "each", Want: "nothing here"}})
	}
	spec = settled(spec, who)
	q, done, err := c.begin(ctx, who.Key, spec.Project, spec)
	if err != nil {
		return nil, err
	}
	defer done()
	return c.commitAsk(ctx, q, &plan.Reserve{Spec: spec, Owner: who.Owner(), Asked: q.Requested})
}

// settled returns a specification with its defaults and its project.
func settled(spec api.Spec, who caller.Caller) api.Spec {
	spec = spec.Defaults()
	if spec.Project == "" {
		spec.Project = who.Project
	}
	return spec
}

// ReserveWait books a cluster or, if it does not fit now, puts it into the waitlist. It then
// starts as soon as it fits, at the latest waitFor after its earliest start.
func (c *Control) ReserveWait(ctx context.Context, who caller.Caller, spec api.Spec, waitFor string) (*fsm.Reservation, error) {
	spec = settled(spec, who)
	q, done, err := c.begin(ctx, who.Key, spec.Project, struct {
		Spec    api.Spec
		WaitFor string
	}{spec, waitFor})
	if err != nil {
		return nil, err
	}
	defer done()
	return c.commitAsk(ctx, q, &plan.Reserve{Spec: spec, Owner: who.Owner(), WaitFor: &waitFor, Asked: q.Requested})
}

// DryRun returns what Reserve would book now, and books nothing.
func (c *Control) DryRun(ctx context.Context, who caller.Caller, spec api.Spec) (api.Plan, error) {
	return c.show(ctx, &plan.Reserve{Spec: settled(spec, who)})
}

// show returns what an ask would book.
func (c *Control) show(ctx context.Context, a plan.Ask) (api.Plan, error) {
	p, err := c.preview(ctx, a)
	if err != nil {
		return api.Plan{}, err
	}
	return c.planner.Show(p, c.now()), nil
}

// Release ends a reservation, whatever its state.
func (c *Control) Release(ctx context.Context, who caller.Caller, id string) (*fsm.Reservation, error) {
	res, err := c.apply(ctx, fsm.ReservationRelease{ID: id, By: who.Name})
	return c.answer(id, res, err)
}

// answer returns the reservation that a command has changed, or the refusal of the command.
func (c *Control) answer(id string, res fsm.Result, err error) (*fsm.Reservation, error) {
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
