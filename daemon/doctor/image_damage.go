package doctor

import "vcn/api"

// findNodesOfDamagedImages finds the nodes that still have a disk which was made from a damaged image.
//
// Findings of the kind image:
//   - "have disks from an image that it has found damaged": The host has found that its copy of an image was damaged.
//     The listed nodes were cloned from that copy.
func (e *exam) findNodesOfDamagedImages() {
	for _, img := range e.View.Images() {
		for _, damage := range img.Damages {
			for _, hit := range e.View.NodesWithDamage(damage) {
				e.find(api.Finding{Kind: api.FindingImage, Host: e.name(damage.Host), Reservation: hit.Reservation, Things: hit.Nodes,
					Problem: "nodes of " + hit.Project + "/" + hit.Cluster + " have disks from an image that it has found damaged, at " + utc(damage.Found)}.
					WithRemedy("give each a new disk: %s", api.Verbatim("vcnctl node reinstall %s NODE", hit.Reservation)))
			}
		}
	}
}
