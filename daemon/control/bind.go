package control

import (
	"cmp"
	"context"
	"errors"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// bindAtOnce bounds the promises that one round begins to provision.
	bindAtOnce = 64
	// bindRetryEvery is how long a promise rests after its provisioning could not begin.
	bindRetryEvery = 5 * time.Second
)

// bindTask begins the provisioning of promises when their time has come.
type bindTask struct {
	c      *Control
	looked time.Time            // the time of the last round
	failed map[string]time.Time // by promise, when it was last tried in vain
}

// wakes returns the time until the next promise is due. A promise that the last round left
// wakes the task only when the state has moved.
func (b *bindTask) wakes(v *fsm.View, last lastRound) time.Duration {
	now := b.c.now()
	if v.Index() != last.index && len(v.ToBind(now, 1)) > 0 {
		return 0
	}
	if at, ok := v.NextBind(b.looked); ok {
		return at.Sub(now)
	}
	return Never
}

// round begins the provisioning of promises that are due. It skips promises that failed a moment
// ago, so that nobody waits for them.
func (b *bindTask) round(ctx context.Context, v *fsm.View) (next Next, _ error) {
	now := b.c.now()
	due := v.ToBind(now, bindAtOnce+len(b.failed))
	still := make(map[string]time.Time, len(b.failed))
	for _, r := range due {
		if at, ok := b.failed[r.ID]; ok {
			still[r.ID] = at
			if d := now.Sub(at); d < bindRetryEvery && d >= 0 {
				continue
			}
		}
		err := b.bind(ctx, &r)
		if err == nil || errors.Is(err, plan.ErrNothingToDo) {
			delete(still, r.ID)
			continue
		}
		if _, again := still[r.ID]; ctx.Err() == nil && !again {
			b.c.cfg.Log.Warn("begin provisioning; it is tried again and again", "reservation", r.ID, "name", r.Name, "err", err)
		}
		still[r.ID] = now
	}
	b.looked, b.failed = now, still
	for _, at := range still {
		next.Poll = min(cmp.Or(next.Poll, bindRetryEvery), at.Add(bindRetryEvery).Sub(now))
	}
	return next, nil
}

// bind begins the provisioning of a promise. No cluster begins with rolls that expose its notebooks: it gets the
// latest rolls first, and fails if it cannot have them.
func (b *bindTask) bind(ctx context.Context, r *model.Reservation) error {
	err := b.c.fixNotebooksOf(ctx, r)
	switch {
	case isInvalid(err):
		_, err = b.c.apply(ctx, fsm.ReservationFail{ID: r.ID,
			Message: "with its rolls, accounts could read each other's notebooks, and it cannot have the latest ones: " + err.Error()})
	case err == nil:
		_, err = b.c.commitAsk(ctx, request{}, &plan.Bind{ID: r.ID})
	}
	return err
}
