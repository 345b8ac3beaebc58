package plan

import (
	"slices"
	"time"

	"vcn/internal/calendar"
	"vcn/placement"
)

// earlierDrafts has the bookings of the drafts of a series that were placed already, and are not in the inventory yet.
// Adding a booking copies whole timelines. Most dates end before the next one begins, so theirs are never added.
type earlierDrafts []calendar.Booking

// addTo moves the bookings that last beyond from into the inventory. It can then be asked about any time from then on.
func (e *earlierDrafts) addTo(inv *placement.Inventory, from time.Time) {
	var lasting []calendar.Booking
	*e = slices.DeleteFunc(*e, func(b calendar.Booking) bool {
		if b.Until.Before(from) {
			return false
		}
		lasting = append(lasting, b)
		return true
	})
	inv.Add(lasting...)
}

// firstHeld returns the earliest time for which a draft asks the inventory.
func firstHeld(d *draft, lead time.Duration, now time.Time) time.Time {
	switch {
	case d.spec.KeptHomes() != "": // their volume is made at once
		return now
	case d.slot != nil:
		return d.slot.provision
	}
	at, first := slots(d, lead, now)
	return at(first).provision
}
