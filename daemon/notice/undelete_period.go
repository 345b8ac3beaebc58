package notice

import (
	"math"
	"slices"
	"time"

	"vcn/api/event"
	"vcn/api/sitepolicy"
	"vcn/fsm"
	"vcn/fsm/model"
)

// policySettles is how long after a change of the policy its reminders are due. An entry has its time before it is
// committed, so a reminder at that very time could fall into a period that the leader has already searched.
const policySettles = 10 * time.Second

// shorterUndelete returns a reminder for each running cluster whose end warning has promised a longer undelete period
// than the policy now gives.
func (p period) shorterUndelete(v *fsm.View) (out []model.Event) {
	m, _ := v.Meta()
	for r := range v.EachRunning() {
		if r.Warned == 0 || model.Parks(r) || r.Reprieved() || !wasPromisedMore(v, r, m.Policy.KeepDeleted) {
			continue
		}
		for _, change := range v.LastEvents(1, changesUndeletePeriod) {
			if at := change.Time.Add(policySettles); p.has(at) {
				reminder := event.UndeletePeriodReminder{Cluster: r.Name, End: r.End, Undelete: m.Policy.KeepDeleted}
				out = append(out, model.Event{Time: at, Reservation: r.ID}.With(reminder))
			}
		}
	}
	return out
}

// wasPromisedMore reports whether a warning of a cluster's end has named an undelete period longer than the given one.
func wasPromisedMore(v *fsm.View, r *model.Reservation, undelete time.Duration) bool {
	return slices.ContainsFunc(v.Events(0, math.MaxInt, r.ID), func(e model.Event) bool {
		if e.Kind != kindEndsSoon {
			return false
		}
		warning, ok := argumentsOf[event.ClusterReleaseWarning](e)
		return ok && warning.Undelete > undelete
	})
}

func changesUndeletePeriod(e *model.Event) bool {
	if e.Kind != sitepolicy.EventKind {
		return false
	}
	policy, _ := argumentsOf[event.PolicyChanged](*e)
	return slices.ContainsFunc(policy.Changes, func(s event.Setting) bool { return s.Field == "keepDeleted" })
}
