package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/placement"
)

const (
	// waitlistPace is the shortest pause between two passes through the waitlist.
	waitlistPace = time.Second
	// waitlistIdle is the longest pause: time alone may bring a slot into reach.
	waitlistIdle = time.Minute
	// claimsMovingMax bounds the waitlisted reservations for which one pass may move promises of
	// others. The next pass goes on behind them.
	claimsMovingMax = 4
)

// waitlistTask books waitlisted reservations as soon as they fit: first come, first served. A
// reservation that does not fit is skipped, at most model.PassedMax times. After that no other
// reservation is booked in its window before it, neither from the waitlist nor directly.
type waitlistTask struct {
	c      *Control
	served servedState
}

func (w *waitlistTask) wakes(v *fsm.View, last lastRound) time.Duration {
	return nowIf(v.Index() != last.index && len(v.Waitlist()) > 0)
}

func (w *waitlistTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	if w.served.due(v, w.c.now()) {
		w.c.serveLostFirst(ctx, v)
		err = w.c.serveWaitlist(ctx)
	}
	if w.served.waiting > 0 {
		next = Next{Rest: waitlistPace, Poll: waitlistIdle}
	}
	return next, err
}

// servedState remembers the state on which the waitlist was last served.
type servedState struct {
	at           time.Time
	index, hosts uint64
	waiting      int
}

// due reports whether the waitlist is to be served again: something was booked or freed, a host
// changed, a reservation joined or left, or waitlistIdle has passed.
func (s *servedState) due(v *fsm.View, now time.Time) bool {
	list := v.Waitlist()
	moved := v.HostsIndex() != s.hosts || len(list) != s.waiting || now.Sub(s.at) >= waitlistIdle || now.Before(s.at)
	if !moved { // a task's first round would read the whole log of changes
		hosts, known := v.ChangedHosts(s.index)
		moved = !known || len(hosts) > 0
	}
	for i := range list {
		moved = moved || list[i].Modified > s.index
	}
	s.index, s.hosts, s.waiting = v.Index(), v.HostsIndex(), len(list)
	if moved {
		s.at = now
	}
	return moved && len(list) > 0
}

// serveWaitlist goes through the waitlist once.
func (c *Control) serveWaitlist(ctx context.Context) error {
	var errs []error
	list := c.cfg.State.View().Waitlist()
	turn := c.moveTurn
	if turn >= len(list) {
		turn = 0
	}
	c.moveTurn = turn + claimsMovingMax
	for i, r := range list {
		if ctx.Err() != nil {
			break
		}
		if err := c.claim(ctx, r.ID, i >= turn && i < c.moveTurn); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", r.Name, err))
		}
	}
	return errors.Join(errs...)
}

// claim books a waitlisted reservation if it fits. If it does not, that is no error.
func (c *Control) claim(ctx context.Context, id string, move bool) error {
	_, err := c.commitAsk(ctx, request{}, &plan.Claim{ID: id, Move: move})
	var no *placement.NoFit
	switch {
	case errors.As(err, &no), errors.Is(err, plan.ErrNothingToDo), plan.Stale(err):
		return nil
	case errors.Is(err, fsm.ErrQuota), errors.Is(err, fsm.ErrAddress): // for now it cannot park so much, or keep an address
		return nil
	}
	return err
}
