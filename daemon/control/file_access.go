package control

import (
	"context"
	"errors"

	"vcn/daemon/plan"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// OpenFiles returns the reservation in which the caller reaches their files on a data volume. It books access to
// files if there is none, and then says so. through is that of plan.OpenFiles.
func (c *Control) OpenFiles(ctx context.Context, who caller.Caller, volume, through string) (r *model.Reservation, booked bool, err error) {
	if _, err := c.recordUses(ctx); err != nil { // else a colleague who works in the pages would look idle
		return nil, false, c.problem(err)
	}
	a := &plan.OpenFiles{Volume: volume, Asker: who.Owner(), Through: through}
	r, err = c.commitAsk(ctx, request{}, a)
	if errors.Is(err, plan.ErrNothingToDo) {
		c.NoteUse(a.Found)
		return a.Found, false, nil
	}
	return r, err == nil, err
}
