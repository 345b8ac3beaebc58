package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// reseatEvery is how often the leader looks for promises in danger.
	reseatEvery = 30 * time.Second
	// reseatAtOnce bounds the promises that one round moves.
	reseatAtOnce = 200
	// reseatTriesMax bounds the promises that one round tries to move. If many find no room, the
	// next round goes on behind them.
	reseatTriesMax = 1000
)

// reseatTask moves promises away from hosts that are dead, cordoned or too small now. Promises
// that were booked first move first.
type reseatTask struct {
	c    *Control
	done string // plan.Rank of the last promise that was looked at; empty after the end
}

// round goes once through the promises in danger, and tries to move them.
func (s *reseatTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	c := s.c
	danger := plan.InDanger(v, c.now())
	from, _ := slices.BinarySearchFunc(danger, s.done, func(r model.Reservation, done string) int {
		if plan.Rank(&r) <= done {
			return -1
		}
		return 1
	})
	if from == len(danger) {
		from = 0
	}
	s.done = ""
	danger = danger[from:]
	moved, left := 0, 0
	var why error
	for i, r := range danger {
		if moved == reseatAtOnce || i == reseatTriesMax || ctx.Err() != nil {
			break
		}
		switch _, err := c.commitAsk(ctx, request{}, &plan.Reseat{ID: r.ID}); {
		case err == nil:
			moved++
		case !errors.Is(err, plan.ErrNothingToDo):
			left, why = left+1, err
		}
		if s.done = plan.Rank(&r); i == len(danger)-1 {
			s.done = ""
		}
	}
	if why != nil && ctx.Err() == nil {
		c.cfg.Log.Warn("some promises cannot be moved from hosts that are out of use", "count", left, "moved", moved, "last", why)
	}
	return Next{Poll: reseatEvery}, nil
}
