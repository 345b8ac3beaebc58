package control

import (
	"context"
	"errors"
	"fmt"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// fixNotebooks gives the latest rolls to the bookings whose accounts could read each other's notebooks. Only earlier
// releases made such bookings. It runs long before they begin, so that their images are built in time.
func (c *Control) fixNotebooks(ctx context.Context, v *fsm.View) error {
	var failed error
	for r := range v.EachReservation() {
		// The doctor names a booking whose rolls are refused, and its owner can change them until it is due.
		if err := c.fixNotebooksOf(ctx, r); err != nil && !isInvalid(err) {
			failed = fmt.Errorf("give %s the latest rolls: %w", r.Name, err)
		}
	}
	return failed
}

// fixNotebooksOf applies plan.NotebookFix, if the reservation needs it.
func (c *Control) fixNotebooksOf(ctx context.Context, r *model.Reservation) error {
	fix, needed := plan.NotebookFix(r)
	if !needed {
		return nil
	}
	if _, err := c.commitAsk(ctx, request{}, fix); !errors.Is(err, plan.ErrNothingToDo) {
		return err
	}
	return nil
}

// isInvalid reports whether a request was refused for what it asks, so that another try would not help.
func isInvalid(err error) bool {
	p, ok := errors.AsType[*api.Problem](err)
	return ok && p.Code == api.CodeInvalid
}
