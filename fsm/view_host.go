package fsm

import (
	"iter"

	"vcn/fsm/model"
)

// EachReservationOn yields the reservations that have a share of a host, by id, without copying them. They must not
// be changed.
func (v *View) EachReservationOn(host string) iter.Seq[*model.Reservation] {
	return func(yield func(*model.Reservation) bool) {
		for _, id := range v.OwnersOn(host) {
			if r, ok := first(v.reader, tabReservations, "id", key(id)); ok && !yield(r) {
				return
			}
		}
	}
}
