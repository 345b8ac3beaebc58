package agent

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
