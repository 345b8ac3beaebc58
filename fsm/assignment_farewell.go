package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/fsm/model"
)

// farewell tells those who are logged in that the nodes stop now.
func (t *tx) farewell(r *model.Reservation, why string) {
	if t.has(farewellNotices) && r.Bound {
		parks := r.Outcome == api.StateParked
		t.notice(r, t.endNotice(r, "now", parks, fmt.Sprintf("%s ends now (%s): its nodes stop, and %s", r.Name, why, r.Spec.Fate(parks))))
	}
}

// farewells adds the nodes of this host that have to tell of their cluster's end.
func (w *work) farewells(r *model.Reservation) {
	if r.State != api.StateEnding || !r.StopAt.IsZero() || r.NodesGone || len(r.Notices) == 0 {
		return
	}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Host == w.self && (i == 0 || n.Appliance == api.LoginAppliance) {
			w.a.Farewells = append(w.a.Farewells, model.FarewellWork{Reservation: r.ID, Node: n.Name, Generation: n.Generation, Notices: r.Notices})
		}
	}
}
