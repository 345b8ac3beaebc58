package fsm

import (
	"cmp"
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// No worker is of use without its frontend. So a frontend that has lost its host, and finds no room, borrows that of
// some of its workers on one host:
//
//	RoomBorrow   the frontend gets that host, and the workers are powered off
//	LoanOff      their host has reported them off, and may start the frontend
//	RoomReturn   the workers get room again, or the frontend leaves theirs
//
// The cluster gives up no booking for that. The lenders keep theirs, and the frontend books only what it needs beyond them.
// It also keeps its former room, so that all nodes fit again when the lost host is back.
//
// A loan is no operation. Whatever would start a lender leaves it powered off, and it starts when the loan ends.

const awaitsLenders = "workers are being powered off to make room for it"

func reservationIfBorrows(r *model.Reservation) string {
	if !r.Running() || !r.Borrows() {
		return ""
	}
	return key(r.ID)
}

// Borrowers returns the running clusters whose frontends are in the room of workers.
func (v *View) Borrowers() []model.Reservation {
	return list(scan[model.Reservation](v.reader, tabReservations, "borrows", ""))
}

// FormerRoomBookings returns the part of a reservation's bookings that is the former room of its frontend.
func FormerRoomBookings(r *model.Reservation) (out []Booking) {
	for _, b := range formerRoomBookings(r) {
		out = append(out, *b)
	}
	return out
}

func formerRoomBookings(r *model.Reservation) []*Booking {
	former := r.FormerRoom
	if former.Host == "" || !r.Borrows() || r.Nodes[0].Destination() == former.Host {
		return nil
	}
	return []*Booking{{Host: former.Host, Owner: r.ID, From: r.Provision, Until: model.Earliest(former.Until, model.HeldUntil(r)), Amounts: r.Nodes[0].Needs()}}
}

// noteLendersOff lets the frontend start once its lenders are off.
func (e *edit) noteLendersOff() {
	for _, n := range model.Lenders(e.r.Nodes) {
		isOff := n.State == model.NodeStopped || n.State == model.NodeGone
		if n.Loan == model.LoanStopping && isOff {
			e.change(n).SetLoan(model.LoanOff)
			e.t.touch(n.Host)
		}
	}
}

// advanceLoans keeps lenders off, and ends the loans that the frontend needs no more.
func (e *edit) advanceLoans() {
	t, r := e.t, e.r
	front := &r.Nodes[0]
	for i := range r.Nodes {
		switch n := &r.Nodes[i]; {
		case n.Loan == "":
		case n.Host != front.Host && front.Migration == nil: // until then the old host has the frontend's memory
			t.endLoan(r, e.change(n))
			e.updateNodeState(i, t.nodeState)
		case !n.Power.Off:
			e.change(n).StayOffForLoan(t.index)
			t.touchAll(r.ID)
			e.updateNodeState(i, t.nodeState)
		}
	}
	if former := r.FormerRoom.Host; former != "" && (!r.Borrows() || t.forgotten(former)) {
		r.FormerRoom, e.dirty = model.FormerRoom{}, true
		front.ForgetFailedReturn()
		t.touchAll(r.ID)
		t.rehold(r)
	}
}

// endLoan lets a worker start again, unless it is off for another reason.
func (t *tx) endLoan(r *model.Reservation, n *model.Node) {
	n.EndLoan("started again: it has room", t.index)
	t.touch(n.Host)
	t.emit(r.ID, n.Host, event.NodeCapacityReturned{Cluster: r.Name, Node: n.Name, Host: t.hostName(n.Host)})
	t.evictLate(r, n)
}

// LenderStays says why a lender cannot start on another host. It is empty if it can. Its disk may be on its present
// host, because that host has reported it off.
func (v *View) LenderStays(r *model.Reservation, n *model.Node) string { return v.lenderStays(r, n) }

func (r reader) lenderStays(res *model.Reservation, n *model.Node) string {
	switch h, err := r.host(n.Host); {
	case err != nil:
		return err.Error()
	case h.Status != model.HostAlive:
		return fmt.Sprintf("host %s is %s", h.Name, h.Status)
	case n.LocalDisk:
		return "its disk is local"
	case !n.Admits(model.OpFailover):
		return busyWith(res, n, n.RefusedBy(model.OpFailover))
	case !n.Power.Off || n.State != model.NodeStopped:
		return "it is not off yet"
	}
	return r.disksAway(res, n)
}

// BorrowerStays says why a frontend cannot leave the room of its workers. It is empty if it can: by live migration,
// or because its owner has stopped it. vcn does not restart it for that.
func (v *View) BorrowerStays(r *model.Reservation) string { return v.borrowerStays(r) }

func (r reader) borrowerStays(res *model.Reservation) string {
	n := &res.Nodes[0]
	stopped := n.Power.OffCause() == model.OffByOwner && n.State == model.NodeStopped
	migrates := n.Admits(model.OpMigrate) && r.MovesLive(n)
	switch {
	case n.Evict || n.Migration != nil:
		return "it is moving already"
	case !stopped && !migrates:
		return "it cannot migrate, and its owner has not stopped it"
	}
	return cmp.Or(r.diskHere(res, n), r.disksAway(res, n))
}
