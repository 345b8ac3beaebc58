package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// idleRetry is the pause after a cluster could not be parked.
	idleRetry = time.Minute
	// idleParking is how long the disks of an idle cluster are kept at least, where there is room.
	idleParking = 30 * 24 * time.Hour
)

// idleTask warns clusters that have been idle for too long, and then parks them.
type idleTask struct{ c *Control }

func (t *idleTask) wakes(v *fsm.View, _ lastRound) time.Duration {
	wait := Never
	for _, at := range v.IdleClusters() {
		wait = min(wait, at.Sub(t.c.now()))
	}
	return wait
}

func (t *idleTask) round(ctx context.Context, _ *fsm.View) (next Next, err error) {
	v, err := t.c.recordUses(ctx)
	if err != nil {
		return Next{Rest: idleRetry}, err
	}
	m, _ := v.Meta()
	longer := min(idleParking, m.Policy.OrDefault().ParkMax)
	for id, at := range v.IdleClusters() {
		if at.After(t.c.now()) {
			continue
		}
		// An owner who is away shall find the disks also after the slot, if hosts and limits allow that.
		_, failed := t.c.apply(ctx, fsm.IdleStep{ID: id, Longer: longer})
		if failed != nil {
			_, failed = t.c.apply(ctx, fsm.IdleStep{ID: id})
		}
		if failed != nil {
			next.Rest, err = idleRetry, errors.Join(err, fmt.Errorf("park %s: %w", id, failed))
		}
	}
	return next, err
}

// Keep says that an idle cluster is still wanted.
func (c *Control) Keep(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error) {
	if err := c.checkCluster(who, caller.Change, id); err != nil {
		return nil, err
	}
	res, err := c.apply(ctx, fsm.ReservationKeep{ID: id, By: who.Name})
	return c.answer(id, res, err)
}
