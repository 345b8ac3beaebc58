package notice

import (
	"cmp"

	"vcn/fsm/model"
)

// Zone returns the name of the time zone for a mail about the notice, or "" for UTC. That is the cluster's zone. Without
// one, it is the zone of the owner's latest booking that has a zone, or else of the project's.
func (n *Notice) Zone() string {
	if n.Cluster.Zone != "" {
		return n.Cluster.Zone
	}
	if n.zone == nil {
		n.zone = new(n.latestZone())
	}
	return *n.zone
}

// latestZone reads all reservations to find the zone for a notice that has none of its own.
func (n *Notice) latestZone() string {
	owner, project := cmp.Or(n.Person, n.Volume.Owner, n.Cluster.Owner), n.ProjectID()
	ofOwner, ofProject := &model.Reservation{}, &model.Reservation{}
	for r := range n.v.EachReservation() {
		if r.Zone == "" {
			continue
		}
		if owner != "" && r.Owner == owner && r.Created.After(ofOwner.Created) {
			ofOwner = r
		}
		if r.Project == project && r.Created.After(ofProject.Created) {
			ofProject = r
		}
	}
	return cmp.Or(ofOwner.Zone, ofProject.Zone)
}
