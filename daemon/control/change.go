package control

import (
	"context"
	"errors"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// changeRequest tells a change from others under the same idempotency key.
type changeRequest struct {
	ID     string // of the reservation or series
	Change api.Change
	LossOf string
}

// Change makes all changes of ch to a reservation, or none. The owner confirms a loss of data by
// giving the reservation's name as lossOf.
func (c *Control) Change(ctx context.Context, who caller.Caller, id string, ch api.Change, lossOf string) (*model.Reservation, error) {
	r, _ := c.cfg.State.View().Reservation(id) // the planner refuses an unknown one
	q, done, err := c.begin(ctx, who.Key, r.Project, changeRequest{id, ch, lossOf})
	if err != nil {
		return nil, err
	}
	defer done()
	outcome, err := c.change(ctx, who, q, id, ch, lossOf)
	return outcome.reservation, err
}

// change does what Change does, for a request that has begun.
func (c *Control) change(ctx context.Context, who caller.Caller, q request, id string, ch api.Change, lossOf string) (changeOutcome, error) {
	if err := c.checkChange(who, id, ch); err != nil {
		return changeOutcome{}, err
	}
	a := &plan.Change{ID: id, Change: ch, Person: who.Person, By: who.Name, LossOf: lossOf, Sees: who.Sees, Asked: q.Requested}
	r, err := c.commitAsk(ctx, q, a)
	if errors.Is(err, plan.ErrNothingToDo) {
		return changeOutcome{reservation: a.Reservation(), unchanged: true}, nil
	}
	return changeOutcome{reservation: r}, err
}

// changeOutcome is the result of a change of one reservation.
type changeOutcome struct {
	reservation *model.Reservation // after the change
	unchanged   bool               // the reservation needed no change
	fields      []api.FieldChange  // what differs; only in a dry run
}

// PlanChange returns what Change would do, and does nothing.
func (c *Control) PlanChange(ctx context.Context, who caller.Caller, id string, ch api.Change, lossOf string) (api.ChangePlan, error) {
	if err := c.checkChange(who, id, ch); err != nil {
		return api.ChangePlan{}, err
	}
	a := &plan.Change{ID: id, Change: ch, Person: who.Person, LossOf: lossOf, Sees: who.Sees}
	p, err := c.preview(ctx, a)
	if err != nil && !errors.Is(err, plan.ErrNothingToDo) {
		return api.ChangePlan{}, err
	}
	shown := a.Show()
	if err == nil {
		shown.Cost = p.before.CostOf(p.after, c.now(), id)
	}
	return shown, nil
}
