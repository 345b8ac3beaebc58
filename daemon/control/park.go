package control

import (
	"cmp"
	"context"
	"errors"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/internal/caller"
)

// Park ends a reservation now and keeps its volumes.
func (c *Control) Park(ctx context.Context, who caller.Caller, id string, req api.ParkRequest) (*fsm.Reservation, error) {
	if r, ok := c.cfg.State.View().Reservation(id); ok && req.For == "" && r.Spec.AtEnd != nil {
		req.For = r.Spec.AtEnd.ParkFor
	}
	req = req.Defaults()
	if errs := req.Validate(); len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	if r, ok := c.cfg.State.View().Reservation(id); ok && !r.Kept && (r.State == api.StateBooked || r.State == api.StateWaitlisted) {
		return nil, refuse(api.CodeConflict, r.Name+" is "+string(r.State)+": it has no disks yet that could be kept", "to give it up: vcnctl release "+r.Name)
	}
	keep, _ := api.ParseDuration(req.For) // it was validated
	res, err := c.apply(ctx, fsm.ReservationPark{ID: id, By: who.Name, For: keep})
	switch {
	case errors.Is(err, fsm.ErrNoCapacity):
		p := refuse(api.CodeNoFit, "its volumes cannot be kept for so long", "park it for a shorter time (--for); the storage is promised to others later")
		p.Reasons = []string{err.Error()}
		return nil, p
	case errors.Is(err, fsm.ErrInvalid):
		return nil, api.Invalid(err.Error(), []api.FieldError{{Field: "for", Value: req.For, Want: "1h to what the operator allows (vcnctl policy show)"}})
	}
	return c.answer(id, res, err)
}

// Resume books a parked reservation for a new slot.
func (c *Control) Resume(ctx context.Context, who caller.Caller, id string, slot api.Slot) (*fsm.Reservation, error) {
	r, ok := c.cfg.State.View().Reservation(id)
	if !ok {
		return nil, problem(plan.NoReservation(id))
	}
	q, done, err := c.begin(ctx, who.Key, r.Project, struct {
		ID   string
		Slot api.Slot
	}{id, slot})
	if err != nil {
		return nil, err
	}
	defer done()
	return c.commit(ctx, q, &plan.Resume{ID: id, Slot: slot, Asked: q.Requested})
}

// PlanResume returns what Resume would book, and books nothing.
func (c *Control) PlanResume(id string, slot api.Slot) (api.Plan, error) {
	return c.show(&plan.Resume{ID: id, Slot: slot})
}

// Policy returns the operator's policy.
func (c *Control) Policy() api.Policy {
	m, _ := c.cfg.State.View().Meta()
	p := m.Policy.OrDefault()
	return api.Policy{HoldMax: api.FormatDuration(p.HoldMax), HoldsMax: p.HoldsMax, ParkMax: api.FormatDuration(p.ParkMax),
		ParkBytes: api.Quantity(p.ParkBytes), SeriesMax: p.SeriesMax, WaitMax: p.WaitMax, DataBytes: api.Quantity(p.DataBytes), FreshImages: api.FormatDuration(p.FreshImages)}
}

// SetPolicy replaces the operator's policy.
func (c *Control) SetPolicy(ctx context.Context, who caller.Caller, p api.Policy) error {
	p = p.Defaults()
	if errs := p.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	hold, _ := api.ParseDuration(p.HoldMax) // they were validated
	park, _ := api.ParseDuration(p.ParkMax)
	fresh, _ := api.ParseDuration(cmp.Or(p.FreshImages, "0s"))
	_, err := c.apply(ctx, fsm.PolicySet{Policy: fsm.Policy{HoldMax: hold, HoldsMax: p.HoldsMax, ParkMax: park,
		ParkBytes: int64(p.ParkBytes), SeriesMax: p.SeriesMax, WaitMax: p.WaitMax, DataBytes: int64(p.DataBytes), FreshImages: fresh}, By: who.Name})
	if errors.Is(err, fsm.ErrInvalid) {
		return api.Invalid(err.Error(), nil)
	}
	return err
}

// CreateFeed makes the secret address of a project's iCalendar feed. Its token shows times and
// names, and nothing else.
func (c *Control) CreateFeed(ctx context.Context, who caller.Caller, req api.FeedRequest) (api.Feed, error) {
	if req.Project == "" {
		req.Project = who.Project
	}
	req = req.Defaults()
	errs := req.Validate()
	if req.Project == "" {
		errs = append(errs, api.FieldError{Field: "project", Want: "the project whose calendar it is (an operator's token has none of its own)"})
	}
	if len(errs) > 0 {
		return api.Feed{}, api.Invalid("", errs)
	}
	t, err := c.makeToken(ctx, api.TokenRequest{Kind: api.TokenFeed, Project: req.Project, Note: "calendar feed", For: req.For}, who.Name)
	if err != nil {
		return api.Feed{}, err
	}
	return api.Feed{ID: t.ID, Project: req.Project, URL: api.PathFeed + "?feed=" + t.Secret, Expires: t.Expires}, nil
}
