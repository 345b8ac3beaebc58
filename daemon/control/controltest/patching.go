package controltest

import (
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// AnnounceRestart sets patchWithin, and announces a restart of a cluster's frontend that drops a package. It returns
// the time of that, which can be moved by two hours. It is for tests in which the leader's tasks do not run.
func (r *Rig) AnnounceRestart(id, drops string) time.Time {
	r.tb.Helper()
	m, _ := r.FSM.View().Meta()
	policy := m.Policy.OrDefault()
	policy.PatchWithin = 4 * time.Hour
	r.Apply(fsm.PolicySet{Policy: policy})
	items := []api.Addition{{Kind: api.AdditionPackage, Name: drops}}
	r.ReportNodes(func(o *model.Object) { o.Inventory = model.Inventory{Additions: items}.Report(0) })
	res, _ := r.FSM.View().Reservation(id)
	at, nodes := r.Gossip.now().Truncate(time.Hour).Add(2*time.Hour).UTC(), []model.NodeDisk{res.Nodes[0].NodeDisk()}
	r.Apply(fsm.PatchStep{ID: id, Modified: res.Modified, Patching: model.Patching{
		Restart: model.PatchRestart{Nodes: nodes, At: at, Latest: at.Add(2 * time.Hour)},
		Drops:   []model.PatchDrop{{Nodes: nodes, Items: items, From: at}},
	}})
	return at
}
