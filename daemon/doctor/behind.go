package doctor

import (
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// behindMax bounds the nodes that one finding names.
const behindMax = 20

// behind finds the clusters whose nodes have lacked a change for long. The cause is mostly inside a node,
// where its owner decides. So the status of the hosts stays as it is.
//
// Findings of the kind behind:
//   - "the latest change of … has not reached": The listed nodes could not apply a change of their cluster. The cause
//     is usually inside the node, such as a full disk, so notify the owner of the cluster.
func (e *exam) behind() {
	for r := range e.View.EachReservation() {
		var nodes []*model.Node
		for i := range r.Nodes {
			if r.Nodes[i].Lag.Lasts {
				nodes = append(nodes, &r.Nodes[i])
			}
		}
		if len(nodes) == 0 {
			continue
		}
		f := api.Finding{Kind: api.FindingBehind,
			Problem: fmt.Sprintf("the latest change of %s/%s has not reached %s; %s: %s", r.Project, r.Name, wording.Count(len(nodes), "node"), nodes[0].Name, nodes[0].Lag.Why)}.
			WithRemedy("%s says why for each node; the hosts try again by themselves", api.Verbatim("vcnctl show %s", r.ID))
		for _, n := range nodes[:min(len(nodes), behindMax)] {
			f.Things = append(f.Things, n.Name)
		}
		e.find(f)
	}
}
