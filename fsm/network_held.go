package fsm

import (
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A cluster that is parked without the reports of lost hosts keeps its VLAN, subnet and public address, because those
// hosts may still carry them. No other cluster gets them until the hosts have reported, or are forgotten. The cluster
// itself resumes with them: its old nodes are silenced, as after a failover.

func reservationIfHoldsNetwork(r *model.Reservation) string {
	if r.HeldNetwork == nil {
		return ""
	}
	return key(r.ID)
}

// holdNetwork comes before parked.
func (t *tx) holdNetwork(r *model.Reservation, hosts []string) {
	r.HeldNetwork = &model.HeldNetwork{VLAN: r.VLAN, Subnet: r.Subnet, PublicIP: r.Nodes[0].PublicIP,
		From: r.Provision, Until: model.HeldUntil(r), Hosts: hosts, Index: r.EndIndex}
	r.Message = r.EndReason()
	names := make([]string, len(hosts))
	for i, host := range hosts {
		names[i] = t.hostName(host)
	}
	t.emit(r.ID, "", event.NetworkHeld{Cluster: r.Name, VLAN: r.VLAN, Hosts: event.Few(names)})
}

// heldLeases returns the leases of a held network.
func heldLeases(r *model.Reservation) []model.Lease {
	held := r.HeldNetwork
	if held == nil {
		return nil
	}
	leases := []model.Lease{
		{Kind: LeaseVLAN, Value: vlanID(held.VLAN), Reservation: r.ID},
		{Kind: LeaseSubnet, Value: held.Subnet, Reservation: r.ID},
	}
	if held.PublicIP != "" {
		leases = append(leases, model.Lease{Kind: LeasePublic, Value: held.PublicIP, Reservation: r.ID, Node: r.Nodes[0].Name})
	}
	return leases
}

func (t *tx) leaseHeldNetwork(r *model.Reservation) {
	for _, l := range heldLeases(r) {
		t.put(tabLeases, &l)
	}
}

// heldNetworkBookings returns the booking of a held network. It is that of the last slot, and counts as an overrun.
// A promised address has its own, and so has a slot that begins at once.
func heldNetworkBookings(r *model.Reservation) []*Booking {
	resumesNow := r.State == api.StateBooked && r.Asap
	if r.HeldNetwork == nil || r.Spec.KeepAddress || resumesNow {
		return nil
	}
	return []*Booking{{Host: Identifiers, Owner: r.ID, From: r.HeldNetwork.From, Until: r.HeldNetwork.Until, Amounts: model.ClusterNeeds()}}
}

// heldNetworkOverruns returns the bookings of networks that are held beyond their time. Overruns has those of clusters that end.
func (v *View) heldNetworkOverruns() (out []Booking) {
	for r := range scan[model.Reservation](v.reader, tabReservations, "heldNetwork", "") {
		for _, b := range heldNetworkBookings(r) {
			if r.State != api.StateEnding && !b.Until.After(v.st.Clock) {
				out = append(out, *b)
			}
		}
	}
	return out
}

// networksHeldFor returns the reservations whose networks wait for a host.
func (r reader) networksHeldFor(host string) (ids []string) {
	for res := range scan[model.Reservation](r, tabReservations, "heldNetwork", "") {
		if slices.Contains(res.HeldNetwork.Hosts, host) {
			ids = append(ids, res.ID)
		}
	}
	return ids
}

// releaseHeldNetwork frees a held network once all its hosts have reported that they have nothing of it.
func (e *edit) releaseHeldNetwork() {
	t, r := e.t, e.r
	if r.HeldNetwork == nil {
		return
	}
	held := *r.HeldNetwork
	held.Hosts = slices.DeleteFunc(slices.Clone(held.Hosts), func(host string) bool {
		return t.forgotten(host) || t.hasSeen(host, held.Index) && !t.carriesGuestsOf(host, r)
	})
	if len(held.Hosts) == len(r.HeldNetwork.Hosts) {
		return
	}
	r.HeldNetwork, e.dirty = &held, true
	if len(held.Hosts) == 0 {
		r.HeldNetwork = nil
		t.unlease(r.ID, "")
		t.rehold(r)
		t.emit(r.ID, "", event.NetworkFreed{Cluster: r.Name, VLAN: held.VLAN})
	}
}

// carriesGuestsOf reports whether a host's last report has a node or the network of a reservation.
func (r reader) carriesGuestsOf(host string, res *model.Reservation) bool {
	for o := range scan[objectRow](r, tabObjects, "reservation", key(res.ID)) {
		if o.Host == host && (o.Kind == model.KindNode || o.Kind == model.KindNetwork) {
			return true
		}
	}
	return false
}

// resumeHeldNetwork gives a cluster that is being bound the network that it has held.
func (t *tx) resumeHeldNetwork(r *model.Reservation) {
	held := r.HeldNetwork
	if held == nil {
		return
	}
	r.VLAN, r.Subnet, r.Nodes[0].PublicIP, r.HeldNetwork = held.VLAN, held.Subnet, held.PublicIP, nil
	for _, host := range held.Hosts {
		r.Vacate(host, held.Index)
	}
	t.rehold(r)
}
