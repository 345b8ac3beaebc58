package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// RoomBorrow has the frontend of a lost host start in the room of some of its workers; see node_room.go.
type RoomBorrow struct {
	Reservation string
	Modified    uint64
	Move        NodeMove // of the frontend
	Lenders     []string // workers on its new host
}

var _ = register[RoomBorrow](TypeRoomBorrow)

func (c RoomBorrow) apply(t *tx) error {
	r, err := t.unchanged(c.Reservation, c.Modified)
	if err != nil {
		return err
	}
	front := &r.Nodes[0]
	switch {
	case r.State != api.StateReady && r.State != api.StateActive:
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	case c.Move.Node != front.Name || len(c.Lenders) == 0:
		return invalid("node %q borrows of %d workers: want the frontend, and at least one", c.Move.Node, len(c.Lenders))
	case t.alive(front.Host):
		return fmt.Errorf("the host of the frontend of %s is alive: %w", r.Name, ErrState)
	}
	lost := front.Host
	if r.FormerRoom.Host == "" {
		r.FormerRoom = model.FormerRoom{Host: lost, Until: model.HeldUntil(r)}
	}
	var running []string
	for _, name := range c.Lenders {
		n, ok := nodeNamed(r, name)
		if !ok || n.Host != c.Move.Host || n.Loan != "" {
			return invalid("node %q is no worker on host %q, or is named twice", name, c.Move.Host)
		}
		if !n.CanLend() {
			return fmt.Errorf("%s cannot lend its room now: %w", n.Name, ErrState)
		}
		if !n.Power.Off {
			running = append(running, n.Name)
		}
		n.SetLoan(model.LoanStopping)
	}
	t.touchAll(r.ID)
	if err := t.moveNode(r, front, c.Move, event.MoveReason{Cause: event.MoveHostLost}); err != nil {
		return err
	}
	c.tell(t, r, lost, running)
	return t.finishRoomChange(r)
}

// tell writes the owner's event. running are the lenders that were not off.
func (c RoomBorrow) tell(t *tx, r *model.Reservation, lost string, running []string) {
	t.emit(r.ID, c.Move.Host, event.FrontendBorrowsCapacity{
		Cluster: r.Name, From: t.hostName(lost), To: t.hostName(c.Move.Host), Lenders: nodeSet(c.Lenders), Running: nodeSet(running),
	})
}

// RoomReturn ends loans of room. It names either lenders or the frontend. A lender may stay on its host, if that
// has room for it beside the frontend.
type RoomReturn struct {
	Reservation string
	Modified    uint64
	Moves       []NodeMove
}

var _ = register[RoomReturn](TypeRoomReturn)

func (c RoomReturn) apply(t *tx) error {
	r, err := t.unchanged(c.Reservation, c.Modified)
	if err != nil {
		return err
	}
	if !r.Running() || !r.Borrows() {
		return fmt.Errorf("reservation %q is %s, or borrows no room: %w", r.ID, r.State, ErrState)
	}
	if len(c.Moves) == 0 {
		return invalid("no node of reservation %s is named", r.ID)
	}
	t.touchAll(r.ID)
	for _, m := range c.Moves {
		switch n, ok := nodeNamed(r, m.Node); {
		case ok && n.Role == api.RoleFrontend && len(c.Moves) == 1:
			err = t.moveBorrower(r, m)
		case ok && n.Loan != "":
			err = t.giveRoom(r, n, m)
		default:
			err = invalid("node %q lends no room, or is named twice", m.Node)
		}
		if err != nil {
			return err
		}
	}
	return t.finishRoomChange(r)
}

// giveRoom ends a worker's loan, on its own host or on another one.
func (t *tx) giveRoom(r *model.Reservation, n *model.Node, m NodeMove) error {
	if m.Host != n.Host {
		if why := t.lenderStays(r, n); why != "" {
			return fmt.Errorf("%s stays on its host: %s: %w", n.Name, why, ErrState)
		}
		if err := t.checkDestination(n, m); err != nil {
			return err
		}
		t.handOver(r, n, m, event.MoveReason{Cause: event.MoveLender})
	}
	t.endLoan(r, n)
	return nil
}

// moveBorrower takes the frontend out of the room of its workers.
func (t *tx) moveBorrower(r *model.Reservation, m NodeMove) error {
	why := event.MoveReason{Cause: event.MoveBorrower}
	n := &r.Nodes[0]
	if no := t.borrowerStays(r); no != "" {
		return fmt.Errorf("%s stays on its host: %s: %w", n.Name, no, ErrState)
	}
	if err := t.checkDestination(n, m); err != nil {
		return err
	}
	if n.Power.Off {
		t.handOver(r, n, m, why)
		return nil
	}
	return t.beginMigration(r, n, m, why)
}

// finishRoomChange books and stores a cluster whose loans have changed.
func (t *tx) finishRoomChange(r *model.Reservation) (err error) {
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return err
	}
	t.touchAll(r.ID)
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}
