package control

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestReinstallsThatWouldLoseScratchAreRefused(t *testing.T) {
	both, second := []string{"compute-0", "compute-1"}, []string{"compute-1"}
	firstIsAway := func(r *model.Reservation) { r.Nodes[1].Renewed = true }
	for name, c := range map[string]struct {
		prepare func(*model.Reservation)
		req     api.ReinstallRequest
		refused bool
	}{
		"all at once":               {req: api.ReinstallRequest{Nodes: both}, refused: true},
		"all in one turn":           {req: api.ReinstallRequest{Nodes: both, AtOnce: 2}, refused: true},
		"one after the other":       {req: api.ReinstallRequest{Nodes: both, AtOnce: 1}},
		"one of them":               {req: api.ReinstallRequest{Nodes: second}},
		"before the other is back":  {prepare: firstIsAway, req: api.ReinstallRequest{Nodes: second}, refused: true},
		"in turn after the other":   {prepare: firstIsAway, req: api.ReinstallRequest{Nodes: second, AtOnce: 1}},
		"without the roll":          {prepare: func(r *model.Reservation) { r.Rolls = nil }, req: api.ReinstallRequest{Nodes: both}},
		"the only node of /scratch": {prepare: func(r *model.Reservation) { r.Nodes = r.Nodes[:2] }, req: api.ReinstallRequest{Nodes: both[:1]}},
		"stopped nodes": {prepare: func(r *model.Reservation) { r.Nodes[1].Power.Off, r.Nodes[2].Power.Off = true, true },
			req: api.ReinstallRequest{Nodes: both}},
	} {
		r := &model.Reservation{Rolls: []string{"scratch@1.2"}, Nodes: []model.Node{
			{Name: api.FrontendName, Role: api.RoleFrontend}, {Name: "compute-0", Role: api.RoleWorker}, {Name: "compute-1", Role: api.RoleWorker}}}
		if c.prepare != nil {
			c.prepare(r)
		}
		if err := scratchProblem(r, c.req); (err != nil) != c.refused {
			t.Errorf("%s: %v, want refused: %t", name, err, c.refused)
		}
	}
}
