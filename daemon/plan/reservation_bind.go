package plan

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Bind asks to begin the provisioning of a promise on its promised hosts. A host that cannot be
// used any more is replaced.
type Bind struct{ ID string }

func (a *Bind) propose(r *round) (*Proposal, error) {
	b, ok := r.state.View().Reservation(a.ID)
	if !ok || b.State != api.StateBooked || b.Provision.After(r.now) {
		return nil, ErrNothingToDo
	}
	if len(b.Vacated) > 0 {
		return nil, fmt.Errorf("%s waits for a store that may have its homes: %w", b.Name, fsm.ErrState)
	}
	cmd := fsm.ReservationBind{ID: b.ID, Modified: b.Modified}
	var err error
	if cmd.Binding, err = r.binding(&b, b.Nodes); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.state.View(); seatsGood(v, b.ID, b.Nodes) {
		return r.keep(nil, nil).with(cmd), nil // nothing more is held than before
	}
	plan, f, err := r.moveSeats(&b)
	if err != nil {
		return nil, err
	}
	cmd.Seats = seats(plan)
	return r.keep(nil, f).with(cmd), nil
}

// seatsGood reports whether all hosts of an owner's nodes can be used.
func seatsGood(v *fsm.View, owner string, nodes []model.Node) bool {
	for i := range nodes {
		seat := nodes[i].Seat()
		if seat.Host == "" || !seat.Location().Placed() {
			return false
		}
		if h, _ := v.Host(seat.Host); !slices.Contains(h.Classes, nodes[i].Class()) { // it has registered without the class since
			return false
		}
		if store, _ := v.Host(seat.Location().Server()); nodes[i].Volume == "" && storeFull(store) != "" {
			return false
		}
		for host := range seat.Hosts() {
			if !hostServes(v, owner, host) {
				return false
			}
		}
	}
	return true
}

// hostServes reports whether a host can keep its promise to an owner.
func hostServes(v *fsm.View, owner, id string) bool {
	h, ok := v.Host(id)
	return ok && unusable(h) == "" && (h.Short == "" || !v.ShortFor(owner, h))
}

// moveSeats finds new seats for a promise that cannot use all of its own. Seats on good hosts are
// kept if possible. It also returns what the promise will hold beyond what it holds now. The
// planner's lock is held.
func (r *round) moveSeats(b *model.Reservation) (placement.Plan, *pending, error) {
	s, err := r.site(b.ID, nil)
	if err != nil {
		return placement.Plan{}, nil, err
	}
	q := placeRequest(nodeRequests(b.Nodes, true), timesOf(b))
	q.From, q.HomeStore = latest(q.From, r.now), homeStore(s.v, &b.Spec)
	if !q.Until.After(q.From) {
		return placement.Plan{}, nil, fmt.Errorf("move %s: its slot is over", b.Name)
	}
	free := func(id string) bool {
		h, _ := s.v.Host(id)
		return hostServes(s.v, b.ID, id) && h.Meeting(b) == nil
	}
	for i := range q.Nodes {
		n := &q.Nodes[i]
		if store, _ := s.v.Host(n.Storage); !b.Kept && (!free(n.Storage) || storeFull(store) != "") {
			n.Storage = ""
		}
		if !free(n.Host) {
			n.Host = ""
		}
	}
	if !b.Kept {
		s.inv.Add(closedFor(s.v, b)...)
	}
	plan, err := s.inv.Plan(q)
	if err != nil { // then all nodes may move
		plan, err = s.inv.Plan(unpinned(q, b.Kept))
	}
	if err != nil {
		return plan, nil, err
	}
	return plan, changePending(b, calendar.Beyond(plan.Bookings(q), s.held)), nil
}

// unpinned returns the request without pins to hosts. If kept, the disks exist and stay.
func unpinned(q placement.Request, kept bool) placement.Request {
	q.Nodes = slices.Clone(q.Nodes)
	for i := range q.Nodes {
		q.Nodes[i].Host = ""
		if !kept {
			q.Nodes[i].Storage = ""
		}
	}
	return q
}

// sit gives nodes the seats of a plan.
func sit(nodes []model.Node, plan placement.Plan) {
	for i, s := range seats(plan) {
		nodes[i].Sit(s)
	}
}

// seats returns the seats of a plan as commands have them.
func seats(plan placement.Plan) []model.Seat {
	out := make([]model.Seat, 0, len(plan.Nodes))
	for _, a := range plan.Nodes {
		out = append(out, model.Seat{Host: a.Host, Storage: a.Storage})
	}
	return out
}
