package doctor

import (
	"fmt"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// stranded finds frontends that cannot leave their lost hosts, and workers that have lent a frontend their room.
//
// Findings of the kind stranded:
//   - "has no frontend": The host of the frontend is lost, and vcn cannot start the frontend on another host. The
//     finding says why.
//   - "runs without": The host of the frontend was lost, and no other host had free capacity. vcn has stopped the named
//     workers to start the frontend in their place.
func (e *exam) stranded() {
	for r := range e.View.EachRunning() {
		if r.Halted() {
			continue
		}
		front, cluster := &r.Nodes[0], r.Project+"/"+r.Name
		switch {
		case front.State == model.NodeLost && front.Stays != "":
			e.find(api.Finding{Kind: api.FindingStranded, Host: e.name(front.Host), Reservation: r.ID,
				Problem: fmt.Sprintf("%s has no frontend: %s", cluster, front.Message),
				Remedy:  "bring the host back. If the frontend lacks room: add or uncordon a gateway host, or have a cluster on one shrunk, parked or released"})
		case r.Borrows():
			var names []string
			for _, n := range model.Lenders(r.Nodes) {
				names = append(names, n.Name)
			}
			e.find(api.Finding{Kind: api.FindingStranded, Host: e.name(front.Host), Reservation: r.ID,
				Problem: fmt.Sprintf("%s runs without %s, whose room its frontend has taken after the loss of a host", cluster, hostlist.Fold(names)),
				Remedy:  e.remedyOfLoan(r)})
		}
	}
}

func (e *exam) remedyOfLoan(r *model.Reservation) string {
	const makeRoom = "make room for a worker on any host"
	former, kept := e.View.Host(r.FormerRoom.Host)
	switch why := e.View.BorrowerStays(r); {
	case !kept:
		return makeRoom
	case former.Status != model.HostAlive:
		return "bring " + former.Name + " back, or " + makeRoom
	case why != "":
		return makeRoom + ", or let the frontend move back to " + former.Name + ". It stays because " + why
	}
	return makeRoom + ", or let " + former.Name + " take nodes again"
}
