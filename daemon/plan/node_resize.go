package plan

import (
	"slices"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// withFrontend returns a copy of a reservation with another frontend.
func withFrontend(r *model.Reservation, front *model.Node) *model.Reservation {
	c := *r
	c.Nodes = slices.Clone(r.Nodes)
	c.Nodes[0] = *front
	return &c
}

// cancelGrowth takes back the next size of a frontend that has lost its host and finds no other, if it can start with its
// present size. A size that nobody uses yet is not worth an outage, or the jobs of lenders. The result is nil if that
// does not help. The planner's lock is held.
func (r *round) cancelGrowth(res *model.Reservation) (*Proposal, error) {
	front := res.Nodes[0]
	if calendar.Fits(front.Restarted().Guest(), front.Guest()) {
		return nil, nil
	}
	front.PlanSize(model.GuestSize{})
	plain := withFrontend(res, &front)
	m := newMoving(nil, plain, r.now)
	var err error
	if m.site, err = r.site(res.ID, nil); err != nil {
		return nil, err
	}
	m.add(&front)
	if _, err := m.place(); err != nil {
		return nil, err
	}
	if _, stays := m.stays[front.Name]; stays {
		s, err := r.newRoomSearch(plain)
		if err != nil || s.cheapestLoan() == nil {
			return nil, err
		}
	}
	return r.keep(nil, nil).with(fsm.ResizeCancel{Reservation: res.ID, Modified: res.Modified}), nil
}
