package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// The undelete period is the time for which deleted data can be taken back. Its capacity is booked before anything is deleted, so that
// no other booking can have it:
//
//	a data volume          books its size until its expiry plus its UndeletePeriod
//	a cluster's homes      are booked by the reservation, until the end of its disks plus its UndeletePeriod
//	a deleted volume       takes that booking over, and holds it until it can no longer be taken back
//
// Each row has a copy of the policy's value, because bookings are derived from rows alone.

// UndeletePeriod returns the undelete period for which new volumes and reservations book capacity.
func (v *View) UndeletePeriod() time.Duration { return v.undeletePeriodBy(v.rules()) }

func (t *tx) undeletePeriod() time.Duration { return t.undeletePeriodBy(t.ruleSet) }

func (r reader) undeletePeriodBy(rules ruleSet) time.Duration {
	if !rules.has(bookedUndelete) {
		return 0
	}
	return r.keepDeleted()
}

// applyUndeletePeriod gives the present undelete period to all reservations and volumes that are not deleted yet. It refuses nothing.
// A store that is overbooked afterwards says so, and the leader moves future bookings away from it.
func (t *tx) applyUndeletePeriod() {
	undeletePeriod, changed := t.undeletePeriod(), false
	for _, old := range all(scan(t.reader, tabReservations, "name", "")) {
		if old.UndeletePeriod != undeletePeriod && !old.HomesDeleted {
			r := clone(old)
			r.UndeletePeriod, changed = undeletePeriod, true
			t.rehold(r)
			t.save(r)
		}
	}
	for _, v := range list(scan(t.reader, tabDataVolumes, "id", "")) {
		if v.UndeletePeriod != undeletePeriod && v.Deleted == nil && v.GoneIndex == 0 {
			v.UndeletePeriod, changed = undeletePeriod, true
			t.holdData(v)
		}
	}
	if changed {
		t.noteOverbooking()
	}
}

// holdDeleted writes a deleted volume and books it until it expires. The data exists already, so nothing refuses the booking.
func (t *tx) holdDeleted(row model.DataVolume) *model.DataVolume {
	v := t.holdData(row)
	if v.BooksCapacity() {
		t.noteShort(v.Location().Server())
	}
	return v
}

// withRetainedHomes books the homes of a reservation for its undelete period, beyond the end of its other disks. bookings are
// those of the reservation's slot, in which the homes are booked with the frontend's disk.
func withRetainedHomes(bookings []*Booking, r *model.Reservation) []*Booking {
	if r.UndeletePeriod == 0 || len(r.Nodes) == 0 || r.Nodes[0].HomeBytes == 0 {
		return bookings
	}
	from, until := diskSpan(r)
	store, homes := r.Nodes[0].Location().Server(), model.DiskNeeds(r.Nodes[0].HomeBytes)
	i := slices.IndexFunc(bookings, func(b *Booking) bool { return b.Host == store && b.From.Equal(from) && b.Until.Equal(until) })
	if i < 0 {
		return bookings
	}
	bookings[i].Sub(&homes)
	if r.HomesDeleted {
		return bookings
	}
	return withBookings(bookings, []*Booking{{Host: store, Owner: r.ID, From: from, Until: until.Add(r.UndeletePeriod), Amounts: homes}})
}

// diskSpan returns the time for which a reservation books the disks of its nodes.
func diskSpan(r *model.Reservation) (from, until time.Time) {
	switch {
	case holdsOnlyDisks(r):
		return r.ParkedAt, r.ParkedUntil.Add(model.Turnaround)
	case r.Kept, model.Resumed(r): // its disks exist already
		return r.ParkedAt, model.StorageUntil(r)
	}
	return r.Provision, model.StorageUntil(r)
}

func holdsOnlyDisks(r *model.Reservation) bool {
	return r.State == api.StateParked || r.State == api.StateEnding && !r.Bound
}
