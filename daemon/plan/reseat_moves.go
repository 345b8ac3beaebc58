package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

const (
	// MovesMax limits the promises that move for one request.
	MovesMax = 8
	// moveTriesMax limits the promises that the search takes off their hosts for one request.
	// Each counts once more for every moveTryNodes nodes of the request.
	moveTriesMax = 32
	moveTryNodes = 64
	// MoveSoon is how long before its provisioning a promise does not move any more.
	MoveSoon = 5 * time.Minute
	// moveNodesMax limits the nodes of a promise that may move.
	moveNodesMax = 128
	// moveHostsMax limits the hosts of a class that the search looks at in detail. It takes those
	// that lack least for one more node.
	moveHostsMax = 48
	// moveBookingsMax limits the bookings that the search reads. After that many, promises leave
	// no further hosts.
	moveBookingsMax = 1000
	// moveEndsMax limits the ends that are tried to find the longest possible one.
	moveEndsMax = 12

	MoveWhy = "other hosts keep its promise, to make room"
)

// searchLimits bounds the promises that move, and those that a search takes off their hosts in all its attempts.
type searchLimits struct{ moves, tries int }

// relocation moves one promise to other seats.
type relocation struct {
	promise *movable
	plan    placement.Plan
	booked  []calendar.Booking // the promise's bookings there
}

// relocations lists the moves that make room for a request. It may be empty.
type relocations []relocation

// lay makes the moves on an inventory. It returns errMovesGone if one of them is not possible any
// more.
func (m relocations) lay(v *fsm.View, inv *placement.Inventory) error {
	for _, x := range m {
		if now, ok := v.Reservation(x.promise.r.ID); !ok || now.Modified != x.promise.r.Modified {
			return errMovesGone
		}
		inv.Remove(x.promise.held...)
	}
	for _, x := range m {
		if _, err := inv.Plan(pinnedTo(x.promise.request, x.plan)); err != nil {
			return errMovesGone
		}
		inv.Add(x.booked...)
	}
	return nil
}

// pinnedTo returns a request that is pinned to the hosts of its plan.
func pinnedTo(q placement.Request, plan placement.Plan) placement.Request {
	q.Nodes = slices.Clone(q.Nodes)
	for i, a := range plan.Nodes {
		q.Nodes[i].Host, q.Nodes[i].Storage = a.Host, a.Storage
	}
	return q
}

// step returns the step of a proposal that makes the moves.
func (m relocations) step() Step {
	return Step{Command: fsm.ReservationReseat{Why: MoveWhy, Moves: m.moves()}, pending: m.pending()}
}

// moves returns the moves as commands have them.
func (m relocations) moves() (out []fsm.Move) {
	for _, x := range m {
		out = append(out, fsm.Move{ID: x.promise.r.ID, Modified: x.promise.r.Modified, Seats: seats(x.plan)})
	}
	return out
}

// pending returns what the promises will hold beyond what they hold now.
func (m relocations) pending() (out []*pending) {
	for _, x := range m {
		out = append(out, changePending(&x.promise.r, calendar.Beyond(x.booked, x.promise.held)))
	}
	return out
}

// book replaces the promises' old bookings in an inventory by their new ones.
func (m relocations) book(inv *placement.Inventory) {
	var old, now []calendar.Booking
	for _, x := range m {
		old, now = append(old, x.promise.held...), append(now, x.booked...)
	}
	inv.Remove(old...)
	inv.Add(now...)
}

// note describes the moves in the dry run of a change.
func (m relocations) note() (api.FieldChange, bool) {
	if len(m) == 0 {
		return api.FieldChange{}, false
	}
	to := "1 booking of others moves to other hosts"
	if len(m) > 1 {
		to = fmt.Sprintf("%d bookings of others move to other hosts", len(m))
	}
	return api.FieldChange{Field: "room", To: to, How: api.HowInPlace, Note: "they have not begun, and lose nothing"}, true
}

// moveFor finds moves that let a draft fit at the first start of its window. held are the bookings that
// the draft's reservation has already; inv includes them. ok is false if no moves help.
func (r *round) moveFor(v *fsm.View, inv *placement.Inventory, d *draft, held []calendar.Booking, ahead waitlist) (m relocations, times slotTimes, ok bool) {
	at, first := slots(d, r.leadOf(v, d, r.now), r.now)
	times = at(first)
	if times.end.Sub(times.start) < api.SlotLengthMin || ahead.before(times) != nil || d.overQuota(times) != nil {
		return nil, times, false
	}
	own := model.Reservation{ID: d.id, Project: d.spec.Project, Spec: d.spec, Nodes: d.nodes}
	if !d.pinStorage && v.ParkQuota(&own, nil) != nil {
		return nil, times, false // the state would refuse the draft after the others have moved
	}
	w := wanted{id: d.id, held: held, requests: []placement.Request{d.request(times)}}
	for _, b := range held { // parked disks are needed until provisioning begins
		if disks := b.Only(calendar.ByDisk); d.pinStorage && !none(disks) && b.Until.Before(times.provision) {
			w.bridge = append(w.bridge, calendar.Booking{Host: b.Host, From: b.Until, Until: times.provision, Amounts: disks})
		}
	}
	m, ok = newMoveSearch(v, inv, w, r.now).find()
	return m, times, ok
}
