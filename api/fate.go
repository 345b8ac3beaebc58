package api

const cutOff = "jobs that still run at the end are cut off, and "

// Fate says, for people, what becomes of a cluster's files when it is parked or released.
func (s Spec) Fate(parked bool) string {
	switch {
	case parked:
		return "its disks are kept"
	case s.HomeVolume() != "":
		return "its disks are deleted; the homes stay on their data volume"
	case len(s.Volumes) > 0:
		return "its disks are deleted with all homes; data volumes stay"
	}
	return "its disks are deleted with all homes"
}

// Cut says, for people, what the end of the slot does to the work in a cluster.
func (s Spec) Cut() string {
	return cutOff + s.Fate(s.AtEnd != nil && s.AtEnd.Action == EndPark)
}

// Cut says the same of a reservation, which an outage of the site may park against its specification.
func (r Reservation) Cut() string {
	if r.ParksUntil.IsZero() {
		return r.Spec.Cut()
	}
	return cutOff + r.Spec.Fate(true)
}
