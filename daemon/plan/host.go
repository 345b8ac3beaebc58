package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// placeHosts returns all hosts as placement sees them.
func placeHosts(v *fsm.View) []placement.Host {
	var out []placement.Host
	common := commonNetwork(v)
	for _, h := range v.Hosts() {
		unfit := cmp.Or(oddNetwork(h, common), besideSharedStore(v, &h), withoutKVM(v, &h))
		_, planned := h.BackAt()
		out = append(out, placement.Host{
			ID: h.ID, Name: h.Name, FailureDomain: h.FailureDomain, DiskClass: h.Class(), Paravirtual: h.Paravirtual(), VolumeBytesMax: h.LargestVolume(),
			Gateway:  slices.Contains(h.Classes, api.ClassGateway),
			Compute:  slices.Contains(h.Classes, api.ClassCompute),
			Storage:  slices.Contains(h.Classes, api.ClassStorage),
			Capacity: h.Offered(), Reserve: h.Reserve(), Kinds: h.Stocks(),
			Unusable: cmp.Or(unusable(h), unfit), Returns: planned && unfit == "", NoDisks: storeFull(h),
		})
	}
	return out
}

// returnMargin is how long after the planned end of a maintenance or a reboot a slot may count on its host.
const returnMargin = time.Hour

// lastReturn returns the latest planned end of the cordons of hosts that are expected back.
func lastReturn(v *fsm.View) (last time.Time) {
	for _, h := range v.Hosts() {
		if back, planned := h.BackAt(); planned {
			last = latest(last, back)
		}
	}
	return last
}

// holders returns the IDs of some hosts and of their stocks.
func holders(hosts []placement.Host) []string {
	ids := make([]string, 0, len(hosts))
	for i := range hosts {
		ids = append(ids, hosts[i].ID)
		for _, c := range hosts[i].Kinds {
			ids = append(ids, c.Kind.StockOf(hosts[i].ID))
		}
	}
	return ids
}

// forOwner returns the inventory in which an owner's nodes are placed. A reservation that is older than
// the hosts' reserves may use them, so that all which was possible for it stays so.
func forOwner(v *fsm.View, inv *placement.Inventory, owner string) *placement.Inventory {
	r, _ := v.Reservation(owner)
	inv = withoutClosures(inv, &r)
	if r.MayUseReserve() {
		return inv.WithReserves()
	}
	return inv
}

// commonNetwork returns the network driver of most living hosts that carry nodes. Of equally
// common ones it returns the first in the alphabet.
func commonNetwork(v *fsm.View) string {
	count := map[string]int{}
	for h := range v.EachHost() {
		if h.Status == model.HostAlive && h.CarriesNodes() {
			count[h.Network]++
		}
	}
	best := ""
	for _, name := range slices.Sorted(maps.Keys(count)) {
		if count[name] > count[best] {
			best = name
		}
	}
	return best
}

// withoutKVM returns why a host may carry no nodes, or "".
func withoutKVM(v *fsm.View, h *model.Host) string {
	if !v.LacksKVM(h) {
		return ""
	}
	return "it has no KVM, and other hosts have: turn virtualisation on, or set libvirt.accel to tcg"
}

// unusable returns why nothing new may go to a host, or "".
func unusable(h model.Host) string {
	switch {
	case h.IsCordoned():
		return "cordoned: " + h.WhyCordoned()
	case h.Status != model.HostAlive:
		return h.Status
	}
	return ""
}

// storeFull returns why no new disk may go to a host that is usable otherwise, or "".
func storeFull(h model.Host) string {
	if h.Room.Level != api.RoomFull {
		return ""
	}
	return "its store is nearly full"
}

// oddNetwork returns why a host may carry no nodes, or "". With a network driver of its own it
// would be alone on their clusters' networks.
func oddNetwork(h model.Host, common string) string {
	if h.Network == common || !h.CarriesNodes() {
		return ""
	}
	return fmt.Sprintf("its network driver is %s and that of most hosts is %s: set network.driver", h.Network, common)
}

// poolHost returns the pseudo host of identifiers. Its name is that of the smallest pools.
func poolHost(p fsm.Pools) placement.Host {
	return placement.Host{ID: calendar.IdentifiersHost, Name: p.Scarcest(), Capacity: p.Capacity()}
}
