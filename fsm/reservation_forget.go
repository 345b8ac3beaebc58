package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// The state keeps a closed reservation for model.ClosedLife. But booking and cancelling cost a project nothing, so a script
// could fill the state with cancellations. A project therefore keeps only its latest cancellations.

// cancellationsWeightMax bounds the weight of a project's cancellations, apart from the latest one. It also bounds the weight
// of each one, so together they take at most half of the project's limit.
func (t *tx) cancellationsWeightMax() int {
	m, _ := t.meta()
	return int(m.Policy.RecordsLimit() / 4)
}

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
			earlier, weight = append(earlier, r), weight+t.weightOf(r)
		}
	}
	weightMax := t.cancellationsWeightMax()
	for _, r := range earlier {
		if weight <= weightMax {
			return
		}
		if weight -= t.weightOf(r); !t.standsForCourse(r) && t.has(boundedCancellations) {
			t.forgetReservation(r)
		}
	}
}

// trimLargeCancellations removes the accounts and the workers from a cancellation that alone is beyond the bound.
func (t *tx) trimLargeCancellations() {
	for _, w := range t.writes {
		written, ok := w.row.(*model.Reservation)
		if !ok || !isCancellation(written) {
			continue
		}
		r, exists := first(t.reader, tabReservations, "id", key(written.ID))
		if !exists || r.Trimmed || r.Lingers() {
			continue
		}
		if t.weightOf(r) > t.cancellationsWeightMax() && !t.standsForCourse(r) && t.has(boundedCancellations) {
			t.rewrite(trimmed(r))
			t.updateCeiling(r.Series, nil)
		}
	}
}

// standsForCourse reports whether r has the accounts of a course of which another reservation has run.
func (t *tx) standsForCourse(r *model.Reservation) bool {
	course := t.Course(r.Course())
	hasRun := func(other *model.Reservation) bool { return !isCancellation(other) }
	return r == course.Last() && slices.ContainsFunc(slices.Concat(course.Dates, course.Openings), hasRun)
}
