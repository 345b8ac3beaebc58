package agent

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/pause"
)

// pollAssignments long-polls and hands each new assignment to the loop. The
// first one since the start comes from the leader (after 0). Versions only
// rise, also over restarts: a lower one than ever seen is a peer that lags
// behind, and to act on it would remove what it does not know yet.
func (a *Agent) pollAssignments(ctx context.Context) {
	after := uint64(0)
	backoff := pause.Backoff{First: retryFirst, Max: assignmentRetryMax}
	for ctx.Err() == nil {
		as, err := a.cfg.Source.Assignment(ctx, after)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			err = a.Learn(as) // also if the long poll has ended without a change
		}
		if err == nil {
			if slices.ContainsFunc(as.Nodes, func(n model.NodeWork) bool { return n.Frontend && as.Clusters[n.Reservation].Closed != nil }) {
				a.bindCards(ctx) // the loop may be waiting for a hypervisor that hangs
			}
			// A host that has never had anything has version 0; asking after 1
			// is a long poll all the same.
			after = max(as.Version, 1)
			backoff.Reset()
			continue
		}
		a.log.Warn("cannot poll assignment", "err", err)
		pause.For(ctx, backoff.Next())
	}
}

// Learn takes an assignment that a peer has answered since the start. It refuses one of another
// host, and one that is older than the one held.
func (a *Agent) Learn(as model.Assignment) error {
	a.mu.Lock()
	held, live := max(a.assign.Version, a.hold.version), a.live
	a.mu.Unlock()
	switch {
	case as.Addressee() != a.cfg.HostID:
		return fmt.Errorf("learn assignment: it is for host %q", as.Addressee())
	case as.Version < held:
		return fmt.Errorf("learn assignment: its version %d is older than %d, which is held", as.Version, held)
	case as.Hold != "":
		a.beginHold(as)
		return nil
	case as.Version == held && live:
		return nil // nothing has changed
	}
	return a.take(as)
}

// take keeps an assignment on disk and then makes it the one to reconcile with:
// what is reported as seen must be what a restart would know.
func (a *Agent) take(as model.Assignment) error {
	clusters, sums := a.memos.keep(as, a.cfg.Site)
	if err := saveAssignment(a.cfg.Files, a.assignmentPath(), as, clusters, &a.accounts); err != nil {
		return err
	}
	a.mu.Lock()
	if a.live && as.Era > a.assign.Era { // a restored state may name a node that has moved away; no earlier grant covers that
		a.lease.until = time.Time{}
	}
	a.assign, a.live, a.sums, a.hold = as, true, sums, hold{}
	a.withdrawOffers()
	a.mu.Unlock()
	a.forgetRolls(as)
	pause.Wake(a.runsChanged)
	pause.Wake(a.lease.wake)
	a.poke()
	return nil
}
