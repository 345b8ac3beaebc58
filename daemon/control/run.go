package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/fsm"
)

// runEndRetry is the pause after a cluster could not be ended.
const runEndRetry = 5 * time.Second

func onFinishedRuns(v *fsm.View, _ lastRound) time.Duration {
	for range v.FinishedRuns() {
		return 0
	}
	return Never
}

// endFinishedRuns gives back the rest of the slots of runs that have finished.
func (c *Control) endFinishedRuns(ctx context.Context, v *fsm.View) (next Next, err error) {
	for r := range v.FinishedRuns() {
		if _, failed := c.apply(ctx, fsm.RunEnd{ID: r.ID}); failed != nil {
			next.Rest, err = runEndRetry, errors.Join(err, fmt.Errorf("end %s: %w", r.Name, failed))
		}
	}
	return next, err
}
