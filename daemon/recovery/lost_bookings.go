package recovery

import (
	"slices"
	"time"

	"vcn/api/event"
	"vcn/fsm"
	"vcn/fsm/model"
)

// LostBookings returns an event for each booking in the audit trail that a merge does not bring back. It leaves out
// those that were ended since, and those whose slots are over.
func LostBookings(state *fsm.View, m *model.Merge, commands []model.AuditedCommand, now time.Time) (events []model.Event) {
	settled := map[string]bool{}
	for i := range m.Clusters {
		settled[m.Clusters[i].Reservation.ID] = true
	}
	for id := range m.Ended {
		settled[id] = true
	}
	changed := map[string]model.AuditedBooking{}
	commands = slices.DeleteFunc(slices.Clone(commands), func(c model.AuditedCommand) bool { return c.Bookings == nil })
	for _, c := range commands {
		for _, id := range c.Bookings.Ended {
			settled[id] = true
		}
		for _, b := range c.Bookings.Changed {
			changed[b.ID] = b
		}
	}
	for _, c := range commands {
		if c.Bookings.Made == nil || !state.LostLog().Last().Has(c.Entry.Index) {
			continue
		}
		b := *c.Bookings.Made
		if latest, ok := changed[b.ID]; ok && b.Count == 1 {
			b = latest
		} else if ok {
			b.End, b.Mail = latest.End, latest.Mail
		}
		if !settled[b.ID] && b.End.After(now) {
			lost := event.BookingLostByRestore{Cluster: b.Name, Booked: c.Entry.Time.UTC(), Start: b.Start.UTC(), End: b.End.UTC(), Count: b.Count}
			events = append(events, model.Event{Project: b.Project, Person: c.Entry.Person, Mail: b.Mail}.With(lost))
		}
	}
	return events
}
