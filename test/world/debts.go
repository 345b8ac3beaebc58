package world

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
)

// pollsWithin is how long a task may need for work that no change of the state wakes it for.
const pollsWithin = idleMax + 2*examineEvery

// debt is work that is due by the state, and that a task of the leader has to do within a time.
type debt struct {
	what   string
	within time.Duration
}

// debts lists all that the leader owes now.
func (w *World) debts() []debt {
	v, now := w.log.view, time.Now()
	if v.Clock().After(now) {
		now = v.Clock()
	}
	if v.Shutdown() != nil { // the other tasks rest
		return slices.Concat(shutdownDebts(v, now), accountDebts(v), linkDebts(v, now), w.mail.debts())
	}
	return slices.Concat(shutdownDebts(v, now), maintenanceDebts(v, now), w.planDebts(v, now), w.copyDebts(v, now), imageDebts(v, now), w.updateDebts(v), accountDebts(v), linkDebts(v, now), w.mail.debts(),
		w.queues.debts(v, now), w.bounds.debts(v, now), w.shares.debts(v, now), w.idling.debts(v, now), w.patching.debts(v, now), w.runs.debts(v), openingDebts(v, w.people.clicks), fileAccessDebts(v), w.guestDebts(), w.lostNodeDebts(v), w.lossDebts(v, now))
}

// planDebts lists the asks of the leader's tasks that a planner could grant now.
func (w *World) planDebts(v *fsm.View, now time.Time) (out []debt) {
	possible := func(a plan.Ask) bool {
		_, err := w.planner().Preview(context.Background(), a, now)
		return err == nil
	}
	for _, r := range plan.InDanger(v, now) {
		if possible(&plan.Reseat{ID: r.ID}) {
			out = append(out, debt{r.Name + " is booked on a host that is out of use, and others have room", pollsWithin})
		}
	}
	for _, l := range plan.Evicted(v) {
		if possible(&plan.Elsewhere{ID: l.ID, Nodes: l.Nodes}) {
			r, _ := v.Reservation(l.ID)
			within := examineEvery
			if _, err := w.planner().Preview(context.Background(), &plan.Elsewhere{ID: l.ID, Nodes: l.Nodes}, v.Clock()); err != nil {
				within = pollsWithin // time alone has made room, and a world stretches the task's polls
			}
			out = append(out, debt{fmt.Sprintf("%v of %s wait to leave a host that is drained", l.Nodes, r.Name), within})
		}
	}
	for _, r := range v.Waitlist() {
		if p, err := w.planner().Preview(context.Background(), &plan.Claim{ID: r.ID}, now); err == nil && (!r.Spec.KeepAddress || !lacksAddress(v, p, now)) {
			out = append(out, debt{r.Name + " is on the waitlist, and fits", pollsWithin})
		}
	}
	return out
}

// lacksAddress reports whether the pool or the quota has no address to promise for a proposal. The state
// alone decides that, and dry runs ask it in the same way.
func lacksAddress(v *fsm.View, p *plan.Proposal, now time.Time) bool {
	err := v.DryRun().Apply(p.Steps[len(p.Steps)-1].Command, now)
	return errors.Is(err, fsm.ErrAddress) || errors.Is(err, fsm.ErrLimit)
}

// dun fails if a debt is older than it may be. Time counts while one leader with a true clock is in office,
// and no fault begins or ends.
func (w *World) dun() {
	was := w.owing
	w.owing = map[string]time.Time{}
	if w.recovery != nil { // the leader's tasks rest
		return
	}
	if w.duties == nil || w.leader.skew != 0 || w.leader.proc.control.Health() != nil {
		return
	}
	for _, d := range w.debts() {
		since, known := was[d.what]
		if !known || since.Before(w.stirred) || since.Before(w.duties.began) {
			since = time.Now()
		}
		if w.owing[d.what] = since; time.Since(since) >= d.within {
			w.fail("for %s %s", time.Since(since), d.what)
		}
	}
}

// owed returns a debt as an error.
func (w *World) owed() error {
	if all := w.debts(); len(all) > 0 {
		return errors.New(all[0].what)
	}
	return nil
}
