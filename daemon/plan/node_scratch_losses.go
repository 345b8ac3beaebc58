package plan

import (
	"slices"

	"vcn/fsm/model"
)

// scratchLosses returns those of some nodes that would lose files of /scratch with their disks. hasTaker says that
// another node can take their files, and deadline that they lose their disks at a time, finished or not.
//
// Nobody knows beforehand whether the files fit on the other nodes. If they do not, the state lets the node wait.
func scratchLosses(r *model.Reservation, nodes []*model.Node, hasTaker, deadline bool) (losses []NodeLoss) {
	for _, n := range nodes {
		switch {
		case !hasScratchFiles(r, n):
		case !hasTaker:
			losses = append(losses, NodeLoss{n.Name, n.Name + " has files of /scratch, and no other node could take them"})
		case n.Power.OffCause() == model.OffByOwner:
			losses = append(losses, NodeLoss{n.Name, n.Name + " is stopped, so it cannot hand over its files of /scratch"})
		case deadline:
			losses = append(losses, NodeLoss{n.Name, "the deadline may come before " + n.Name + " has handed over its files of /scratch"})
		}
	}
	return losses
}

func hasScratchFiles(r *model.Reservation, n *model.Node) bool {
	return r.KeepsScratch(n) && r.HasRunOnDisk(n) && n.LeftIndex == 0
}

// takesScratch reports whether a node runs and stays, and so can take files of /scratch from others.
func takesScratch(r *model.Reservation, n *model.Node) bool {
	return r.KeepsScratch(n) && !n.Leaving && n.Power.OffCause() != model.OffByOwner
}

// nodesNamed returns the nodes of a reservation that have one of the names.
func nodesNamed(r *model.Reservation, names []string) (nodes []*model.Node) {
	for i := range r.Nodes {
		if slices.Contains(names, r.Nodes[i].Name) {
			nodes = append(nodes, &r.Nodes[i])
		}
	}
	return nodes
}

func lossTexts(losses []NodeLoss) (causes []string) {
	for _, l := range losses {
		causes = append(causes, l.Why)
	}
	return causes
}
