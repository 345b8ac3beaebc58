package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
)

const (
	accountsRest  = 200 * time.Millisecond // so that many logins at once share a round
	accountsRetry = 2 * time.Second
)

// onMembers wakes a task when a role, a profile or a member's account has changed.
func onMembers(v *fsm.View, last lastRound) time.Duration {
	return nowIf(v.MembersIndex() != last.members)
}

// syncAccounts gives reservations the accounts that their projects' members are due. Running
// clusters come first: a former member may be at work there.
func (c *Control) syncAccounts(ctx context.Context, v *fsm.View) (Next, error) {
	if v.MembersIndex() == 0 {
		return Next{}, nil
	}
	var running, later []string
	for r := range v.EachReservation() {
		switch _, behind := v.AccountsBehind(r); {
		case behind && r.Placed():
			running = append(running, r.ID)
		case behind:
			later = append(later, r.ID)
		}
	}
	var failed error
	postponed := false
	for _, id := range append(running, later...) {
		if c.postponesAccounts(id) {
			postponed = true
			continue
		}
		if _, err := c.commitAsk(ctx, request{}, &plan.SyncAccounts{ID: id}); err != nil && !errors.Is(err, plan.ErrNothingToDo) {
			failed = fmt.Errorf("change the accounts of %s: %w", id, err)
		}
	}
	if failed != nil || postponed {
		return Next{Rest: accountsRest, Poll: accountsRetry}, failed
	}
	return Next{Rest: accountsRest}, nil
}
