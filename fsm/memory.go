package fsm

// A host's memory is booked by these rules:
//
//	a node books    its guest's memory, and the overhead of its hypervisor
//	a host offers   its memory, less a reserve for its kernel, vcnd, the target and image builds
//
// The planner keeps new bookings out of the reserve. The state machine only keeps them within the host's
// whole memory. So a host that begins to keep a reserve breaks no promise.

const mib = 1 << 20

// NodeOverhead returns the memory that a node takes of its host beside its guest's: QEMU itself, a part for
// each processor, and page tables. The result is part of the log's format: see bookEntry.
func NodeOverhead(cpus int, memoryBytes int64) int64 {
	return (128 + 8*int64(cpus) + memoryBytes/256/mib) * mib
}

// HostReserve returns how much of its memory a host keeps for itself by default.
func HostReserve(memoryBytes int64) int64 {
	return min(memoryBytes/8, 2048*mib+memoryBytes/64) / mib * mib
}

// OfferedMemory returns how much of a host's memory new reservations may book.
func (h *Host) OfferedMemory() int64 { return h.MemoryBytes - h.ReserveBytes }

// MayUseReserve reports whether a reservation was booked before hosts kept a reserve.
func (r *Reservation) MayUseReserve() bool { return len(r.Nodes) > 0 && r.Nodes[0].OverheadBytes == 0 }

// SetOverhead gives the node the overhead of its shape.
func (n *Node) SetOverhead() { n.OverheadBytes = NodeOverhead(n.CPUs, n.MemoryBytes) }

// WithOverhead gives each node the overhead of its shape, and returns the nodes.
func WithOverhead(nodes []Node) []Node {
	for i := range nodes {
		nodes[i].SetOverhead()
	}
	return nodes
}
