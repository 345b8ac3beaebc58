package present

import (
	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// patching returns what vcn does for the updates of a cluster. Not each reader may know what was added to its nodes.
func (pr *Presenter) patching(r *model.Reservation) *api.Patching {
	p := pr.v.Patching(r)
	if p == nil || pr.seesAdditions(r) {
		return p
	}
	for i, d := range p.Drops {
		p.Drops[i] = api.PatchDrop{Nodes: d.Nodes, From: d.From, Withheld: true}
	}
	return p
}

// seesAdditions reports whether the reader may know the names of files on a cluster's nodes, as one who may open their consoles.
func (pr *Presenter) seesAdditions(r *model.Reservation) bool {
	return pr.reader != nil && pr.reader.MayDo(caller.OpenConsole, pr.v.OwnershipOf(r))
}
