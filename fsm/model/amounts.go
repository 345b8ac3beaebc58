package model

import (
	"cmp"

	"vcn/api"
	"vcn/internal/calendar"
)

// Capacity returns all that the host has. The state machine admits bookings within it.
func (h *Host) Capacity() calendar.Amounts {
	return calendar.Amounts{calendar.Cores: int64(h.CPUs), calendar.Memory: h.MemoryBytes, calendar.Storage: h.StorageBytes,
		calendar.IOPS: cmp.Or(int64(h.Rates.IOPS), calendar.Plenty), calendar.DiskRate: cmp.Or(int64(h.Rates.DiskRate), calendar.Plenty),
		calendar.NetRate: cmp.Or(int64(h.Rates.NetRate), calendar.Plenty)}
}

// Reserve returns the part of its capacity that the host keeps for itself; see fsm/host_memory.go.
func (h *Host) Reserve() calendar.Amounts { return calendar.Amounts{calendar.Memory: h.ReserveBytes} }

// Offered returns what new reservations may book of the host.
func (h *Host) Offered() calendar.Amounts { return h.Capacity().Minus(h.Reserve()) }

// ClusterNeeds returns what one cluster books of Identifiers.
func ClusterNeeds() calendar.Amounts { return calendar.Amounts{calendar.Units: 1} }

// NodeOf returns a node of a shape, without a name and without overhead.
func NodeOf(s api.NodeShape) Node {
	return Node{CPUs: s.CPUs, MemoryBytes: int64(s.Memory), DiskBytes: int64(s.Disk), Limits: s.Limits, Generation: 1}
}

// GuestSize is the cores and memory of a guest, and the overhead that is booked beside them.
type GuestSize struct {
	CPUs          int
	MemoryBytes   int64
	OverheadBytes int64
}

// Guest returns the size without the overhead.
func (s GuestSize) Guest() calendar.Amounts {
	return calendar.Amounts{calendar.Cores: int64(s.CPUs), calendar.Memory: s.MemoryBytes}
}

// Needs returns what a guest of the size takes of its host.
func (s GuestSize) Needs() calendar.Amounts {
	return calendar.Amounts{calendar.Cores: int64(s.CPUs), calendar.Memory: s.MemoryBytes + s.OverheadBytes}
}

// Onto returns a shape with the cores and memory of the size.
func (s GuestSize) Onto(shape api.NodeShape) api.NodeShape {
	shape.CPUs, shape.Memory = s.CPUs, api.Quantity(s.MemoryBytes)
	return shape
}

// covering returns the smallest size that is as large as both.
func (s GuestSize) covering(o GuestSize) GuestSize {
	return GuestSize{max(s.CPUs, o.CPUs), max(s.MemoryBytes, o.MemoryBytes), max(s.OverheadBytes, o.OverheadBytes)}
}

// Size returns the size with which the node runs, or starts.
func (n *Node) Size() GuestSize { return GuestSize{n.CPUs, n.MemoryBytes, n.OverheadBytes} }

func (n *Node) setSize(s GuestSize) {
	n.CPUs, n.MemoryBytes, n.OverheadBytes = s.CPUs, s.MemoryBytes, s.OverheadBytes
}

// BookedSize returns the size that the calendar, quotas and the bill count. It is larger than Size only during a resize.
func (n *Node) BookedSize() GuestSize { return n.Size().covering(n.NextSize).covering(n.FormerSize) }

// Guest returns the cores and memory of the node's guest.
func (n *Node) Guest() calendar.Amounts { return n.Size().Guest() }

// Overhead returns what the node's hypervisor takes beside the guest; see fsm/host_memory.go.
func (n *Node) Overhead() calendar.Amounts {
	return calendar.Amounts{calendar.Memory: n.BookedSize().OverheadBytes}
}

// Needs returns what the node books of its host.
func (n *Node) Needs() calendar.Amounts {
	needs := n.BookedSize().Needs()
	needs[calendar.NetRate] = int64(n.Limits.NetRate)
	return needs
}

// DiskRates returns what the node books of its disk's host while it runs.
func (n *Node) DiskRates() calendar.Amounts {
	return calendar.Amounts{calendar.IOPS: int64(n.Limits.IOPS), calendar.DiskRate: int64(n.Limits.DiskRate)}
}

// DiskNeeds returns what the node's disk books of its storage host, with that of the homes.
func (n *Node) DiskNeeds() calendar.Amounts { return DiskNeeds(n.DiskBytes + n.HomeBytes) }

// LargestVolume returns the size of the node's disk, or of the homes beside it if these are larger.
func (n *Node) LargestVolume() int64 { return max(n.DiskBytes, n.HomeBytes) }

// LargestVolume returns the size of the largest volume that the host's store can make. Release 0.5 does not say it, and
// knew no larger one than a node's disk may be.
func (h *Host) LargestVolume() int64 { return cmp.Or(h.VolumeBytesMax, int64(api.DiskMax)) }

// DiskNeeds returns what a disk or a data volume of a size books of its storage host.
func DiskNeeds(sizeBytes int64) calendar.Amounts {
	return calendar.Amounts{calendar.Storage: sizeBytes}
}

// SameShape reports whether two nodes have guests and disks of one size, and need the same of their hosts' stocks.
func (n *Node) SameShape(o *Node) bool {
	return n.Guest() == o.Guest() && n.DiskNeeds() == o.DiskNeeds() && n.Devices == o.Devices && n.Labels == o.Labels && n.Dedicated == o.Dedicated
}

// Resize gives the node the guest, the overhead and the rates of another. Its disk stays.
func (n *Node) Resize(like *Node) {
	n.setSize(like.Size())
	n.Limits = like.Limits
}

// Cover makes the maintenance hold all cores and memory of a host, so that no node fits beside it.
func (m *Maintenance) Cover(h *Host) { m.CPUs, m.MemoryBytes = h.CPUs, h.MemoryBytes }

// needs returns what the maintenance books of its host.
func (m *Maintenance) needs() calendar.Amounts {
	return calendar.Amounts{calendar.Cores: int64(m.CPUs), calendar.Memory: m.MemoryBytes}
}

const MiB = 1 << 20

// NodeOverhead returns the memory that a node takes of its host beside its guest's: QEMU itself, a part for
// each processor, and page tables. The result is part of the log's format: see bookEntry.
func NodeOverhead(cpus int, memoryBytes int64) int64 {
	return (128 + 8*int64(cpus) + memoryBytes/256/MiB) * MiB
}

// OfferedMemory returns how much of a host's memory new reservations may book.
func (h *Host) OfferedMemory() int64 { return h.MemoryBytes - h.ReserveBytes }

// MayUseReserve reports whether a reservation was booked before hosts kept a reserve.
func (r *Reservation) MayUseReserve() bool { return len(r.Nodes) > 0 && r.Nodes[0].OverheadBytes == 0 }

// SetOverhead gives the node the overhead of its shape.
func (n *Node) SetOverhead() { n.OverheadBytes = NodeOverhead(n.CPUs, n.MemoryBytes) }
