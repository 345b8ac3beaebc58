package world

import (
	"errors"
	"slices"
	"time"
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
	return slices.Concat(w.maintenanceDebts(v, now), imageDebts(v, now), w.mail.debts())
}

// dun fails if a debt is older than it may be. Time counts while one leader with a true clock is in office,
// and no fault begins or ends.
func (w *World) dun() {
	was := w.owing
	w.owing = map[string]time.Time{}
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
