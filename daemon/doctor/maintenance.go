package doctor

import (
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// findOccupiedMaintenances finds the hosts whose maintenance has begun while nodes still depend on them. It ignores
// the maintenance of a reboot, because vcn itself decides when that host goes down.
//
// Findings of the kind maintenance:
//   - "its maintenance has begun at": The listed nodes still run on the host, or have their disks there. They would
//     fail if you switched the host off. Free capacity on other hosts, or ask the owners to stop the nodes.
func (e *exam) findOccupiedMaintenances() {
	for _, h := range e.hosts {
		i := slices.IndexFunc(h.Maintenance, func(m model.Maintenance) bool {
			return !m.Reboot && !m.Start.After(e.Now) && m.End.After(e.Now)
		})
		if i < 0 {
			continue
		}
		if clusters, count := e.nodesDependingOn(h.ID); count > 0 {
			e.warn(api.Finding{Kind: api.FindingMaintenance, Host: h.Name, Things: clusters,
				Problem: "its maintenance has begun at " + utc(h.Maintenance[i].Start) + ", and it is still used by " + wording.Count(count, "node")}.
				WithRemedy("do not switch it off yet. %s says why they stay", api.Verbatim("vcnctl host drain %s --dry-run", h.Name)))
		}
	}
}

// nodesDependingOn counts the nodes that would fail if a host were switched off, and lists them by cluster.
func (e *exam) nodesDependingOn(host string) (clusters []string, count int) {
	for r := range e.View.EachReservation() {
		if !r.Running() && r.State != api.StateEnding {
			continue
		}
		var names []string
		for i := range r.Nodes {
			n := &r.Nodes[i]
			isOff := n.State == model.NodeWaiting || n.State == model.NodeStopped || n.State == model.NodeGone
			if !isOff && (n.Host == host || n.Location().Server() == host) {
				names = append(names, n.Name)
			}
		}
		if len(names) > 0 {
			clusters, count = append(clusters, r.Project+"/"+r.Name+": "+hostlist.Fold(names)), count+len(names)
		}
	}
	return clusters, count
}
