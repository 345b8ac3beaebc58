package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// The state keeps a closed reservation for model.ClosedLife. But booking and cancelling cost a project nothing, so a script
// could fill the state with cancellations. A project therefore keeps only its latest cancellations.

const (
	// cancellationsWeightMax bounds the sum of weightOf over a project's cancellations. That is about 1 800 trimmed
	// occurrences, or 20 lists of 1 000 people.
	cancellationsWeightMax = 20_000
	// rowWeight is the size of a reservation without its nodes and accounts, in units of one of these.
	rowWeight = 10
)

// forgetReservation removes a closed reservation from the state.
func (t *tx) forgetReservation(r *model.Reservation) {
	t.meterLast(r)
	t.del(tabReservations, r)
	t.passHostKey(r)
	t.dropSeries(r.Series)
}

// isCancellation reports whether a reservation was cancelled before it was ever provisioned.
func isCancellation(r *model.Reservation) bool {
	return r.State == api.StateCancelled && !r.Bound && len(r.Periods) == 0
}

func reservationIfCancellation(r *model.Reservation) string {
	if !isCancellation(r) {
		return ""
	}
	return key(r.Project, r.Closed, r.Start, r.ID)
}

// weightOf estimates the size of a row. Unlike the length of its encoding, the weight is the same in all releases.
func weightOf(r *model.Reservation) int { return rowWeight + len(r.Nodes) + len(r.Users) }

// forgetOldCancellations runs after each command. It limits the cancellations of the projects to which the command has added one.
func (t *tx) forgetOldCancellations() {
	var projects []string
	for _, w := range t.writes {
		old, had := w.old.(*model.Reservation)
		if r, ok := w.row.(*model.Reservation); ok && had && old.Live() && isCancellation(r) {
			projects = append(projects, r.Project)
		}
	}
	for _, project := range slices.Compact(projects) {
		t.limitCancellations(project)
	}
}

// limitCancellations forgets the oldest cancellations of a project until the others are within the bound. Those of
// the present command do not count, because they are not trimmed yet, and its answer shows them.
func (t *tx) limitCancellations(project string) {
	var earlier []*model.Reservation
	weight := 0
	for r := range scan(t.reader, tabReservations, "cancellation", key(project)) {
		if r.Modified != t.index {
			earlier, weight = append(earlier, r), weight+weightOf(r)
		}
	}
	for _, r := range earlier {
		if weight <= cancellationsWeightMax {
			return
		}
		if weight -= weightOf(r); !t.standsForCourse(r) && t.has(boundedCancellations) {
			t.forgetReservation(r)
		}
	}
}

// standsForCourse reports whether personal links or other reservations of a course depend on the accounts of r.
func (t *tx) standsForCourse(r *model.Reservation) bool {
	course := t.Course(r.Course())
	hasOthers := len(course.Dates)+len(course.Openings) > 1
	return r.Lingers() || hasOthers && r == course.Last()
}
