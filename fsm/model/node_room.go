package model

import (
	"slices"
	"time"

	"vcn/internal/calendar"
)

// Loan says how far a worker has given its room to its frontend; see fsm/node_room.go.
type Loan string

// The stages of a loan. A worker without one has "".
const (
	LoanStopping Loan = "stopping" // its host has yet to report that it is off
	LoanOff      Loan = "off"
)

// FormerRoom is what a frontend had booked on the host that it has lost. Its cluster keeps that while workers lend theirs.
type FormerRoom struct {
	Host  string
	Until time.Time // an extension of the slot does not move it
}

// Lenders returns the workers in whose room the frontend is, which is the first of the nodes.
func Lenders(nodes []Node) (lenders []*Node) {
	for i := range nodes {
		if n := &nodes[i]; n.Loan != "" && n.Host == nodes[0].Host {
			lenders = append(lenders, n)
		}
	}
	return lenders
}

// NeedsBeyond returns what a frontend books of its host beside the room of its lenders.
func (n *Node) NeedsBeyond(lenders []*Node) calendar.Amounts {
	var lent calendar.Amounts
	for _, worker := range lenders {
		lent = lent.Plus(worker.Needs())
	}
	return n.Needs().Above(lent)
}

// Borrows reports whether the frontend is in the room of workers.
func (r *Reservation) Borrows() bool { return len(Lenders(r.Nodes)) > 0 }

// AwaitsLenders reports whether a worker may still run in the room that the frontend is to have.
func (r *Reservation) AwaitsLenders() bool {
	return slices.ContainsFunc(Lenders(r.Nodes), func(n *Node) bool { return n.Loan == LoanStopping })
}

// CanLend reports whether a worker can be powered off for its frontend. The room of an extra worker is not booked for
// long enough.
func (n *Node) CanLend() bool {
	isBusy := n.Joining || n.LeftIndex != 0 || n.Evict || n.Migration != nil
	return !isBusy && !n.Extra() && n.State != NodeLost
}
