package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Stored rows and commands name each resource in a field of its own. This file alone converts those
// fields; all else counts in Amounts. A test in test/structure sees to that.

// checkHostSize returns an error if the host's capacity makes no sense.
func checkHostSize(h *model.Host) error {
	if h.Shared && h.Capacity().Only(calendar.ByNode).IsZero() && h.StorageBytes >= 0 && h.StorageBytes <= model.BytesMax {
		return nil
	}
	if h.CPUs < 1 || h.MemoryBytes < 1 || h.StorageBytes < 0 || h.ReserveBytes < 0 || h.ReserveBytes >= h.MemoryBytes ||
		h.CPUs > model.CPUsMax || h.MemoryBytes > model.BytesMax || h.StorageBytes > model.BytesMax {
		return invalid("host %s: %d cores, %d bytes memory, %d bytes storage", h.Name, h.CPUs, h.MemoryBytes, h.StorageBytes)
	}
	if !ratesWithin(h.Rates, calendar.Plenty) {
		return invalid("host %s: rates %+v", h.Name, h.Rates)
	}
	return checkHostHardware(h)
}

func ratesWithin(l api.NodeLimits, most int64) bool {
	iops, disk, net := int64(l.IOPS), int64(l.DiskRate), int64(l.NetRate)
	return min(iops, disk, net) >= 0 && max(iops, disk, net) <= most
}

// hostRegistered returns the event about a new host.
func hostRegistered(h *model.Host) event.HostRegistered {
	e := event.HostRegistered{Host: h.Name, Cores: h.CPUs, Memory: event.Size(h.OfferedMemory()), Storage: event.Size(h.StorageBytes)}
	for _, class := range h.Classes {
		e.Classes = append(e.Classes, string(class))
	}
	return e
}

// eventNodeSize returns the size of a guest as an argument of an event.
func eventNodeSize(s model.GuestSize) event.NodeSize {
	return event.NodeSize{Cores: s.CPUs, Memory: event.Size(s.MemoryBytes)}
}

// Capacity returns what the pseudo host Identifiers has: a unit for each cluster that may exist at once.
func (p Pools) Capacity() Amounts { return Amounts{calendar.Units: int64(p.Clusters())} }

// limitsOf returns the limits of a period of a quota. Where it names none, those of base hold.
func limitsOf(p api.QuotaPeriod, base Amounts) Amounts {
	if p.Cores != nil {
		base[calendar.Cores] = int64(*p.Cores)
	}
	if p.Memory != nil {
		base[calendar.Memory] = int64(*p.Memory)
	}
	if p.Storage != nil {
		base[calendar.Storage] = int64(*p.Storage)
	}
	if p.Clusters != nil {
		base[calendar.Units] = int64(*p.Clusters)
	}
	return base
}

// checkNodeSize returns an error if the node's shape or generation makes no sense.
func checkNodeSize(n *model.Node) error {
	if n.CPUs < 1 || n.MemoryBytes < 1 || n.DiskBytes < 1 || n.Generation < 1 ||
		n.CPUs > model.CPUsMax || n.MemoryBytes > model.BytesMax || n.DiskBytes > model.BytesMax || n.OverheadBytes < 0 || n.OverheadBytes > model.BytesMax ||
		n.HomeBytes < 0 || n.HomeBytes > model.BytesMax {
		return invalid("node %s: %d cores, %d bytes memory, %d bytes disk, generation %d", n.Name, n.CPUs, n.MemoryBytes, n.DiskBytes, n.Generation)
	}
	if !ratesWithin(n.Limits, int64(api.RateMax)) {
		return invalid("node %s: rates %+v", n.Name, n.Limits)
	}
	return checkNodeHardware(n)
}
