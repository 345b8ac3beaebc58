package agent

import (
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// farewellMax bounds how long the end of a cluster waits for a node to tell its users.
const farewellMax = 10 * time.Second

// farewellOf returns the index of a node's farewell in an assignment, or -1.
func farewellOf(as model.Assignment, n hostops.LeasedNode) int {
	return slices.IndexFunc(as.Farewells, func(f model.FarewellWork) bool {
		return f.Reservation == n.Reservation && f.Node == n.Node && f.Generation == n.Generation
	})
}

// afterFarewell returns a step that stops a node after it has told those who are logged in, and a frontend after it
// has told its last jobs. A node that does not answer is stopped all the same.
func afterFarewell(in diffInput, d hostops.Domain, stop runFunc) runFunc {
	i := farewellOf(in.assign, leasedDomain(d))
	if i < 0 || !in.guests || d.State != hostops.DomainRunning || !d.Ready {
		return stop
	}
	n := model.NodeWork{Reservation: d.Reservation, Node: d.Node, Generation: d.Generation}
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		a.showLastNotices(ctx, n, in.assign.Farewells[i].Notices, nil)
		if d.Node == api.FrontendName && a.cfg.Jobs != nil {
			a.recordFinalJobs(ctx, n)
		}
		return stop(ctx, a, progress)
	}
}

// showLastNotices shows notices in a node that is about to stop, and then replaces them by those that remain.
// Else the node would show them when it is back.
func (a *Agent) showLastNotices(ctx context.Context, n model.NodeWork, last, remaining []model.NoticeWork) {
	ctx, cancel := context.WithTimeout(ctx, farewellMax)
	defer cancel()
	for _, notices := range [][]model.NoticeWork{last, remaining} {
		if _, err := a.inGuest(ctx, n, noticeLines(notices), noticesProgram, "sync"); err != nil {
			a.log.Info("its users may not know that it stops", "object", nodeKey(n.Reservation, n.Node), "err", err)
			return
		}
	}
}
