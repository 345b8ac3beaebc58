package control

import (
	"context"
	"fmt"
	"time"

	"vcn/fsm"
)

const (
	// clockDoubtEvery is how often the clockwork looks while the wall clock is not believed.
	clockDoubtEvery = time.Second
	// clockRetryEvery is the pause after a command that failed.
	clockRetryEvery = 200 * time.Millisecond
	// clockSpinMax is how many times one deadline may be due in a row before the clockwork slows
	// down to clockRetryEvery.
	clockSpinMax = 3
)

// clockwork sends ClockAdvance when the state's next deadline is due.
type clockwork struct {
	c       *Control
	due     time.Time // the deadline for which it last advanced the clock
	repeats int       // of that deadline
}

// wakes returns the time until the next deadline. A command is applied at max(state clock + 1 ns,
// wall clock). So a deadline that the state's clock has passed is due, whatever the wall clock says.
func (k *clockwork) wakes(v *fsm.View, last lastRound) time.Duration {
	at, ok := v.NextDeadline()
	if ok && !at.After(v.Clock()) {
		return 0
	}
	switch now, believed := k.c.believed(); {
	case !believed:
		return nowIf(!last.polls) // time stands still, and a round begins to poll
	case ok:
		return at.Sub(now)
	}
	return Never
}

func (k *clockwork) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	now, believed := k.c.believed()
	if !believed {
		next.Poll = clockDoubtEvery
	}
	at, ok := v.NextDeadline()
	if !ok || at.After(now) && at.After(v.Clock()) {
		return next, nil
	}
	if k.repeats++; !at.Equal(k.due) {
		k.due, k.repeats = at, 0
	}
	if err = k.advanceClock(ctx, v); err != nil || k.repeats >= clockSpinMax {
		next.Rest = clockRetryEvery
	}
	return next, err
}

func (k *clockwork) advanceClock(ctx context.Context, v *fsm.View) error {
	if _, err := k.c.reprieveUnreachable(ctx, v); err != nil {
		return err
	}
	if _, err := k.c.apply(ctx, fsm.ClockAdvance{}); err != nil {
		return fmt.Errorf("advance the clock: %w", err)
	}
	return nil
}
