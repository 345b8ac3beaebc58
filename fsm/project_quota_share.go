package fsm

import (
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// sharer is a row that holds something of a project's quota.
type sharer interface {
	ProjectName() string
	Share() model.Share
}

// ShareOf returns what the reservation or the hold with this id holds of its project's quota.
func (v *View) ShareOf(id string) model.Share {
	if r, ok := first[model.Reservation](v.reader, tabReservations, "id", key(id)); ok {
		return r.Share()
	}
	if h, ok := first[model.Hold](v.reader, tabHolds, "id", key(id)); ok {
		return h.Share()
	}
	return model.Share{}
}

// sumShares returns the lines of all that a project holds, from its rows.
func (r reader) sumShares(project string) model.Share {
	return r.sumRows(project, func(sharer) bool { return true })
}

// sumRows does the same for some of its rows.
func (r reader) sumRows(project string, counts func(sharer) bool) model.Share {
	var bookings []*Booking
	var devices model.DeviceLines
	add := func(row sharer) {
		if !counts(row) {
			return
		}
		s := row.Share()
		devices = devices.Plus(s.Devices)
		for _, b := range s.Line.Bookings("", "") {
			bookings = append(bookings, &b)
		}
	}
	for row := range scan[model.Reservation](r, tabReservations, "name", key(project)) {
		add(row)
	}
	for row := range scan[model.Hold](r, tabHolds, "name", key(project)) {
		add(row)
	}
	for row := range scan[model.DataVolume](r, tabDataVolumes, "name", key(project)) {
		add(row)
	}
	return model.Share{Line: calendar.Sum(bookings...), Devices: devices}
}
