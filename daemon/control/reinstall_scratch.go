package control

import (
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// scratchProblem refuses reinstalls that overlap so that no node is left to take the files of /scratch. A stopped
// node hands nothing over, so its reinstall loses no more than the owner has asked for.
func scratchProblem(r *model.Reservation, req api.ReinstallRequest) error {
	var away, begin []string
	for i := range r.Nodes {
		switch n := &r.Nodes[i]; {
		case !r.KeepsScratch(n) || n.Leaving:
		case n.Renews():
			away = append(away, n.Name)
		case n.Power.Off:
		case slices.Contains(req.Nodes, n.Name):
			begin = append(begin, n.Name)
		default:
			return nil // it takes the files
		}
	}
	together := append(away, begin...)
	takeTurns := req.AtOnce > 0 && req.AtOnce < len(together)
	if len(begin) == 0 || len(together) < 2 || takeTurns {
		return nil
	}
	return advise(api.CodeConflict, hostlist.Fold(together)+" would get new disks at the same time, and no node would be left to take the files of /scratch",
		wording.Do("let them take turns (--at-once 1)"), wording.Do("or, if the files may be lost, stop these nodes first"))
}
