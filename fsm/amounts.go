package fsm

import (
	"cmp"
	"fmt"

	"vcn/api"
	"vcn/internal/calendar"
)

// Stored rows and commands name each resource in a field of its own. This file alone converts those
// fields; all else counts in Amounts. A test in test/structure sees to that.

// Capacity returns all that the host has. The state machine admits bookings within it.
func (h *Host) Capacity() Amounts {
	return Amounts{calendar.Cores: int64(h.CPUs), calendar.Memory: h.MemoryBytes, calendar.Storage: h.StorageBytes,
		calendar.IOPS: cmp.Or(int64(h.Rates.IOPS), calendar.Plenty), calendar.DiskRate: cmp.Or(int64(h.Rates.DiskRate), calendar.Plenty),
		calendar.NetRate: cmp.Or(int64(h.Rates.NetRate), calendar.Plenty)}
}

// Reserve returns the part of its capacity that the host keeps for itself; see memory.go.
func (h *Host) Reserve() Amounts { return Amounts{calendar.Memory: h.ReserveBytes} }

// Offered returns what new reservations may book of the host.
func (h *Host) Offered() Amounts { return h.Capacity().Minus(h.Reserve()) }

// checkSize returns an error if the host's capacity makes no sense.
func (h *Host) checkSize() error {
	if h.Shared && h.Capacity().Only(calendar.ByNode).IsZero() && h.StorageBytes >= 0 && h.StorageBytes <= BytesMax {
		return nil
	}
	if h.CPUs < 1 || h.MemoryBytes < 1 || h.StorageBytes < 0 || h.ReserveBytes < 0 || h.ReserveBytes >= h.MemoryBytes ||
		h.CPUs > CPUsMax || h.MemoryBytes > BytesMax || h.StorageBytes > BytesMax {
		return invalid("host %s: %d cores, %d bytes memory, %d bytes storage", h.Name, h.CPUs, h.MemoryBytes, h.StorageBytes)
	}
	if !ratesWithin(h.Rates, calendar.Plenty) {
		return invalid("host %s: rates %+v", h.Name, h.Rates)
	}
	return h.checkHardware()
}

func ratesWithin(l api.NodeLimits, most int64) bool {
	iops, disk, net := int64(l.IOPS), int64(l.DiskRate), int64(l.NetRate)
	return min(iops, disk, net) >= 0 && max(iops, disk, net) <= most
}

// sizeText returns what the host offers, for events.
func (h *Host) sizeText() string {
	return fmt.Sprintf("%d cores, %d MiB memory, %d GiB storage", h.CPUs, h.OfferedMemory()>>20, h.StorageBytes>>30)
}

// Capacity returns what the pseudo host Identifiers has: a unit for each cluster that may exist at once.
func (p Pools) Capacity() Amounts { return Amounts{calendar.Units: int64(p.Clusters())} }

// clusterNeeds returns what one cluster books of Identifiers.
func clusterNeeds() Amounts { return Amounts{calendar.Units: 1} }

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

// NodeOf returns a node of a shape, without a name and without overhead.
func NodeOf(s api.NodeShape) Node {
	return Node{CPUs: s.CPUs, MemoryBytes: int64(s.Memory), DiskBytes: int64(s.Disk), Limits: s.Limits, Generation: 1}
}

// Guest returns what the node's owner has asked for, without the disk.
func (n *Node) Guest() Amounts {
	return Amounts{calendar.Cores: int64(n.CPUs), calendar.Memory: n.MemoryBytes}
}

// Overhead returns what the node's hypervisor takes beside the guest; see memory.go.
func (n *Node) Overhead() Amounts { return Amounts{calendar.Memory: n.OverheadBytes} }

// Needs returns what the node books of its host.
func (n *Node) Needs() Amounts {
	return Amounts{calendar.Cores: int64(n.CPUs), calendar.Memory: n.MemoryBytes + n.OverheadBytes, calendar.NetRate: int64(n.Limits.NetRate)}
}

// DiskRates returns what the node books of its disk's host while it runs.
func (n *Node) DiskRates() Amounts {
	return Amounts{calendar.IOPS: int64(n.Limits.IOPS), calendar.DiskRate: int64(n.Limits.DiskRate)}
}

// DiskNeeds returns what the node's disk books of its storage host, with that of the homes.
func (n *Node) DiskNeeds() Amounts { return DiskNeeds(n.DiskBytes + n.HomeBytes) }

// DiskNeeds returns what a disk or a data volume of a size books of its storage host.
func DiskNeeds(sizeBytes int64) Amounts { return Amounts{calendar.Storage: sizeBytes} }

// SameShape reports whether two nodes have guests and disks of one size, and need the same of their hosts' stocks.
func (n *Node) SameShape(o *Node) bool {
	return n.Guest() == o.Guest() && n.DiskNeeds() == o.DiskNeeds() && n.Devices == o.Devices && n.Labels == o.Labels && n.Dedicated == o.Dedicated
}

// Resize gives the node the guest, the overhead and the rates of another. Its disk stays.
func (n *Node) Resize(like *Node) {
	n.CPUs, n.MemoryBytes, n.OverheadBytes, n.Limits = like.CPUs, like.MemoryBytes, like.OverheadBytes, like.Limits
}

// checkSize returns an error if the node's shape or generation makes no sense.
func (n *Node) checkSize() error {
	if n.CPUs < 1 || n.MemoryBytes < 1 || n.DiskBytes < 1 || n.Generation < 1 ||
		n.CPUs > CPUsMax || n.MemoryBytes > BytesMax || n.DiskBytes > BytesMax || n.OverheadBytes < 0 || n.OverheadBytes > BytesMax ||
		n.HomeBytes < 0 || n.HomeBytes > BytesMax {
		return invalid("node %s: %d cores, %d bytes memory, %d bytes disk, generation %d", n.Name, n.CPUs, n.MemoryBytes, n.DiskBytes, n.Generation)
	}
	if !ratesWithin(n.Limits, int64(api.RateMax)) {
		return invalid("node %s: rates %+v", n.Name, n.Limits)
	}
	return n.checkHardware()
}

// cover makes the maintenance hold all cores and memory of a host, so that no node fits beside it.
func (m *Maintenance) cover(h *Host) { m.CPUs, m.MemoryBytes = h.CPUs, h.MemoryBytes }

// needs returns what the maintenance books of its host.
func (m *Maintenance) needs() Amounts {
	return Amounts{calendar.Cores: int64(m.CPUs), calendar.Memory: m.MemoryBytes}
}
