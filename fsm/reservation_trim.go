package fsm

import (
	"slices"

	"vcn/fsm/model"
)

// trimCancelledOccurrences removes the accounts and the workers from occurrences that were cancelled before they were
// provisioned. It looks at the series in which the command has booked or closed an occurrence.
//
// The occurrence that closed last stays whole while the series has no live one. Its accounts stand for those of the course:
// personal links, a further occurrence and a new booking for the same people all depend on them.
func (t *tx) trimCancelledOccurrences() {
	var series []string
	for _, w := range t.writes {
		r, ok := w.row.(*model.Reservation)
		if !ok || r.Series == "" {
			continue
		}
		if isNew := w.old == nil; isNew || !r.Live() {
			series = append(series, r.Series)
		}
	}
	for _, id := range slices.Compact(series) {
		if s, _ := get(t.reader, tabSeries, key(id)); s.Spec.Slot.Repeat == "" {
			continue // it has a cluster for each person, and no occurrences
		}
		course := t.Course(id)
		for _, r := range course.Dates {
			if isCancellation(r) && !r.Trimmed && r != course.Last() && t.has(trimmedOccurrences) {
				t.rewrite(trimmed(r))
			}
		}
	}
}

// trimmed returns a copy of r without accounts and workers. The frontend stays, because readers expect one.
func trimmed(r *model.Reservation) *model.Reservation {
	small := withoutAccounts(r)
	small.Nodes, small.Trimmed = slices.Clone(r.Nodes[:1]), true
	return small
}
