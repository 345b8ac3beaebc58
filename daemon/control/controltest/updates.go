package controltest

import (
	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// BuildUpdate has a new edition of a cluster's images built, in which some packages have version 2 and not 1. It is
// for tests in which the leader's tasks do not run.
func (r *Rig) BuildUpdate(id string, packages ...string) {
	r.tb.Helper()
	res, _ := r.FSM.View().Reservation(id)
	_, err := r.Control.WantImages(r.tb.Context(), api.ImageRequest{OS: res.Spec.System(), Rolls: res.Rolls, Fresh: true})
	r.must(err)
	r.Settle()
	v := r.FSM.View()
	for _, disk := range v.Volumes(id) {
		latest, _ := v.Image(v.LatestImage(disk.Recipe))
		updates := model.ImageUpdates{Recipe: disk.Recipe, Digest: v.DigestOfDisk(&disk), Against: latest.Digest, Checked: latest.Wanted}
		for _, name := range packages {
			updates.Packages = append(updates.Packages, model.UpdatedPackage{Name: name, From: "1", Steps: []model.UpdateStep{{Version: "2", Since: latest.Wanted}}})
		}
		r.Apply(fsm.ImageUpdatesNote{Updates: updates})
	}
}

// ReportAdditions has a node of each cluster name its owner's additions. It says the same whenever it is asked.
func (r *Rig) ReportAdditions(node string, items ...api.Addition) {
	r.tb.Helper()
	r.additions.Store(node, items)
	r.ReportNodes(func(o *model.Object) {
		if o.Node == node {
			o.Inventory = model.Inventory{Additions: items}.Report(o.Inventory.Asked)
		}
	})
}

// answerAsk returns what a node answers if the state waits for its inventory.
func (r *Rig) answerAsk(n model.NodeWork) model.InventoryReport {
	if n.Inventory.Asked == 0 {
		return model.InventoryReport{}
	}
	said, _ := r.additions.Load(n.Node)
	items, _ := said.([]api.Addition)
	return model.Inventory{Additions: items}.Report(n.Inventory.Asked)
}
