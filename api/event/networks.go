package event

import "vcn/api"

var _ = register(PoolRangeAdded{}, PoolRangeRemoved{}, PoolRangeRetired{}, PoolRangeFreed{}, PoolsOverbooked{},
	PoolsNoLongerOverbooked{}, PoolGatewayChanged{}, GatewayNeedsRestart{}, PublicAddressPromised{}, PublicAddressChanged{},
	NetworkFailed{}, NetworkHeld{}, NetworkFreed{})

// PoolKind is the kind of identifiers that a pool has.
type PoolKind string

// The pools of a site.
const (
	PoolOfVLANs     PoolKind = "vlan"
	PoolOfSubnets   PoolKind = "subnet"
	PoolOfAddresses PoolKind = "public"
)

// Text returns what the pool has, in the plural.
func (k PoolKind) Text() api.Text {
	switch k {
	case PoolOfVLANs:
		return api.Words("VLANs")
	case PoolOfSubnets:
		return api.Words("private subnets")
	}
	return api.Words("public addresses")
}

// PoolRangeAdded says that an operator has added a range to a pool.
type PoolRangeAdded struct {
	Pool  PoolKind
	Range string
	By    Actor
}

func (PoolRangeAdded) Kind() string { return "pool.added" }

func (e PoolRangeAdded) Text() api.Text {
	return api.Textf("The %s %s were added to the pool%s.", e.Pool, e.Range, e.By)
}

// PoolRangeRemoved says that an operator has removed a range from a pool.
type PoolRangeRemoved struct {
	Pool  PoolKind
	Range string
	By    Actor
}

func (PoolRangeRemoved) Kind() string { return "pool.removed" }

func (e PoolRangeRemoved) Text() api.Text {
	return api.Textf("The %s %s were removed from the pool%s.", e.Pool, e.Range, e.By)
}

// PoolRangeRetired says that a range gives out no more identifiers.
type PoolRangeRetired struct {
	Pool  PoolKind
	Range string
	By    Actor
}

func (PoolRangeRetired) Kind() string { return "pool.retired" }

func (e PoolRangeRetired) Text() api.Text {
	return api.Textf("The %s %s were retired%s. vcn removes them from the pool when no cluster has one any more.", e.Pool, e.Range, e.By)
}

// PoolRangeFreed says that the last identifier of a retired range was given back.
type PoolRangeFreed struct {
	Pool  PoolKind
	Range string
}

func (PoolRangeFreed) Kind() string { return "pool.removed" }

func (e PoolRangeFreed) Text() api.Text {
	return api.Textf("The retired %s %s were removed from the pool, because no cluster has one any more.", e.Pool, e.Range)
}

// PoolsOverbooked says that more clusters are booked than the pools have identifiers for.
type PoolsOverbooked struct {
	Booked, Available int
	Scarcest          []PoolKind
}

func (PoolsOverbooked) Kind() string { return "pool.short" }

func (e PoolsOverbooked) Text() api.Text {
	var pools []api.Text
	for _, kind := range e.Scarcest {
		pools = append(pools, kind.Text())
	}
	return api.Textf("The site has too few %s. Up to %s clusters are booked at once, but there are only enough for %s. Add a range%s.",
		api.JoinTexts(" and ", pools...), api.Number(e.Booked), api.Number(e.Available), api.Hint("vcnctl pool add"))
}

// PoolsNoLongerOverbooked says that the pools suffice again.
type PoolsNoLongerOverbooked struct{}

func (PoolsNoLongerOverbooked) Kind() string { return "pool.short.cleared" }

func (PoolsNoLongerOverbooked) Text() api.Text {
	return api.Words("The site has enough VLANs, private subnets and public addresses for all bookings again.")
}

// PoolGatewayChanged says that a public network has another router.
type PoolGatewayChanged struct {
	Network, Gateway string
	By               Actor
}

func (PoolGatewayChanged) Kind() string { return "pool.gateway_changed" }

func (e PoolGatewayChanged) Text() api.Text {
	return api.Textf("The gateway of the public network %s was set to %s%s.", e.Network, e.Gateway, e.By)
}

// GatewayNeedsRestart tells a cluster's owner that its frontend still uses the former gateway.
type GatewayNeedsRestart struct{ Cluster, Node, Gateway string }

func (GatewayNeedsRestart) Kind() string { return "reservation.gateway_changed" }

func (e GatewayNeedsRestart) Text() api.Text {
	return api.Textf("The public network of cluster %s has the new gateway %s. To use it, restart the frontend through vcn%s.",
		e.Cluster, e.Gateway, api.Hint("vcnctl node restart %s %s", e.Cluster, e.Node))
}

// PublicAddressPromised says that an address is reserved for all slots of a cluster or a series.
type PublicAddressPromised struct {
	Name    string // of the cluster or the series
	Address string
}

func (PublicAddressPromised) Kind() string { return "reservation.address_promised" }

func (e PublicAddressPromised) Text() api.Text {
	return api.Textf("The public address %s is reserved for %s.", e.Address, e.Name)
}

// PublicAddressChanged says that a cluster could not get its former address again.
type PublicAddressChanged struct {
	Cluster, Address, Former string
	Taken                    bool // otherwise the former address has left the pool
}

func (PublicAddressChanged) Kind() string { return "reservation.address_changed" }

func (e PublicAddressChanged) Text() api.Text {
	why := "is no longer in the site's pool"
	if e.Taken {
		why = "is taken"
	}
	return api.Textf("Cluster %s now has the public address %s. Its former address, %s, %s. Use the new address to connect.", e.Cluster, e.Address, e.Former, why)
}

// NetworkFailed says that a cluster's network does not reach one of its hosts.
type NetworkFailed struct {
	Cluster string
	Fault   api.Stored
}

func (NetworkFailed) Kind() string { return "network.failed" }

func (e NetworkFailed) Text() api.Text {
	return sentences(api.Textf("The network of cluster %s has a fault.", e.Cluster), labelled("Details", e.Fault.Text()))
}

// NetworkHeld says that a parked cluster keeps its VLAN, because lost hosts may still carry it.
type NetworkHeld struct {
	Cluster string
	VLAN    int
	Hosts   Names
}

func (NetworkHeld) Kind() string { return "reservation.network_held" }

func (e NetworkHeld) Text() api.Text {
	return api.Textf("Cluster %s keeps VLAN %d, because lost hosts may still run its nodes. Its disks are fenced off from those hosts. "+
		"No other cluster gets the VLAN until vcn has a report from %v.", e.Cluster, e.VLAN, e.Hosts)
}

// NetworkFreed says that a held VLAN is back in the pool.
type NetworkFreed struct {
	Cluster string
	VLAN    int
}

func (NetworkFreed) Kind() string { return "reservation.network_freed" }

func (e NetworkFreed) Text() api.Text {
	return api.Textf("Cluster %s no longer holds VLAN %d, so other clusters can get it.", e.Cluster, e.VLAN)
}
