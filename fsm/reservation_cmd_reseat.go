package fsm

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// ReservationReseat moves promises to other hosts, all of them or none: because
// a host is dead, cordoned or has become too small, or to make room.
type ReservationReseat struct {
	Moves []Move
	Why   string
}

// Move is the new seats of one promise.
type Move struct {
	ID       string
	Modified uint64
	Seats    []model.Seat
}

var _ = register[ReservationReseat](TypeReservationReseat)

func (c ReservationReseat) apply(t *tx) error {
	moved, had, err := t.unseat(c.Moves)
	if err != nil {
		return err
	}
	if len(moved) > 1 {
		had = make([][]*Booking, len(moved)) // another may have taken what one had
	}
	for i, r := range moved {
		from := movedFrom(r.Nodes, c.Moves[i].Seats)
		if err := t.sit(r, c.Moves[i].Seats); err != nil {
			return err
		}
		if err := t.bookMoved(r, had[i], c.Why, from); err != nil {
			return err
		}
	}
	return nil
}

// unseat takes the bookings of some promises away, and returns the promises with what each had. All leave before the
// first one sits down, so they may swap.
func (t *tx) unseat(moves []Move) (moved []*model.Reservation, had [][]*Booking, err error) {
	if len(moves) == 0 || len(moves) > model.MovesMax {
		return nil, nil, invalid("%d moves: want 1-%d", len(moves), model.MovesMax)
	}
	for _, m := range moves {
		r, err := t.unchanged(m.ID, m.Modified)
		if err != nil {
			return nil, nil, err
		}
		if r.State != api.StateBooked || slices.ContainsFunc(moved, func(o *model.Reservation) bool { return o.ID == r.ID }) {
			return nil, nil, fmt.Errorf("reservation %q is %s, or moved twice: %w", m.ID, r.State, ErrState)
		}
		moved, had = append(moved, r), append(had, t.unbookAll(r.ID))
	}
	return moved, had, nil
}

// bookMoved books a promise on its new seats, and tells its owner which hosts it has left.
func (t *tx) bookMoved(r *model.Reservation, had []*Booking, why string, from []string) error {
	if err := t.admit(bookingsOf(r), had); err != nil {
		return err
	}
	e := &edit{t: t, r: r}
	e.settleBooked()
	e.setCondition(model.CondChanged, clip(fmt.Sprintf("%s: %s", why, t.fewHosts(from))))
	t.save(r)
	return nil
}

// movedFrom names the hosts that lose something.
func movedFrom(nodes []model.Node, seats []model.Seat) []string {
	var out []string
	for i := 0; i < len(nodes) && i < len(seats); i++ {
		if nodes[i].Host != seats[i].Host {
			out = append(out, nodes[i].Host)
		}
		if was := nodes[i].Location(); was != seats[i].Location() {
			out = append(out, was.Server())
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func (t *tx) fewHosts(ids []string) string {
	var names []string
	for _, id := range ids {
		names = append(names, t.hostName(id))
	}
	if len(names) == 0 {
		return "all is where it was"
	}
	return "moved from " + strings.ReplaceAll(fewOf(names), "; ", ", ")
}
