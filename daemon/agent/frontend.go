package agent

import (
	"vcn/api"
	"vcn/fsm/model"
)

// FrontendAddress returns the public address of a cluster's frontend, if this host's assignment has that node.
func (a *Agent) FrontendAddress(reservation string) (address string, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.assign.Nodes {
		if nodes := a.assign.Clusters[reservation].Nodes; n.Reservation == reservation && n.Frontend && len(nodes) > 0 {
			return nodes[0].PublicIP, nodes[0].PublicIP != ""
		}
	}
	return "", false
}

// FrontendTrouble says why a cluster's frontend on this host was not ready at the last look, or "".
func (a *Agent) FrontendTrouble(reservation string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, o := range a.sight.objects {
		switch {
		case o.Kind != model.KindNode || o.ID != nodeKey(reservation, api.FrontendName):
		case o.Blocked:
			return "it waits for a disk whose store is full, or does not answer"
		case o.State != model.ObjReady:
			return "it is not ready"
		}
	}
	return ""
}
