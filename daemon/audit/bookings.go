package audit

import (
	"cmp"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// bookingsOf returns the reservations that a command has made, changed or ended, or nil. It leaves out those that
// only give access to files.
func bookingsOf(a fsm.Applied) *model.AuditedBookings {
	var out model.AuditedBookings
	var made []*model.Reservation
	series := ""
	for _, row := range a.Rows() {
		if s, ok := row.After.(*model.Series); ok {
			series = s.Name
		}
		before, _ := row.Before.(*model.Reservation)
		after, _ := row.After.(*model.Reservation)
		switch {
		case after == nil || after.Opens != "" || after.IsFileAccess():
		case before == nil:
			made = append(made, after)
		case !isOver(before) && isOver(after):
			out.Ended = append(out.Ended, after.ID)
		case !after.Placed() && *describeBooking(before) != *describeBooking(after):
			out.Changed = append(out.Changed, *describeBooking(after))
		}
	}
	if len(made) > 0 {
		out.Made = describeBooking(made...)
		if len(made) > 1 {
			out.Made.Name = cmp.Or(series, out.Made.Name)
		}
	}
	if out.Made == nil && len(out.Changed)+len(out.Ended) == 0 {
		return nil
	}
	return &out
}

func isOver(r *model.Reservation) bool {
	return !r.Live() || r.State == api.StateEnding && r.Outcome != api.StateParked
}

func describeBooking(made ...*model.Reservation) *model.AuditedBooking {
	last, b := made[0], model.AuditedBooking{Count: len(made), Start: made[0].Start}
	for _, r := range made {
		if r.Start.After(last.Start) {
			last = r
		}
		b.Start, b.End = model.Earliest(b.Start, r.Start), model.Latest(b.End, r.End)
		if r.Wait != nil {
			b.End = model.Latest(b.End, r.Wait.Latest.Add(r.Wait.Length))
		}
	}
	b.ID, b.Name, b.Project = last.ID, last.Name, last.Project
	if last.Spec.Notify != nil {
		b.Mail = last.Spec.Notify.Mail
	}
	return &b
}
