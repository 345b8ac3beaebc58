package fsm

import "vcn/fsm/model"

// A host's memory is booked by these rules:
//
//	a node books    its guest's memory, and the overhead of its hypervisor
//	a host offers   its memory, less a reserve for its kernel, vcnd, the target and image builds
//
// The planner keeps new bookings out of the reserve. The state machine only keeps them within the host's
// whole memory. So a host that begins to keep a reserve breaks no promise.

// HostReserve returns how much of its memory a host keeps for itself by default.
func HostReserve(memoryBytes int64) int64 {
	return min(memoryBytes/8, 2048*model.MiB+memoryBytes/64) / model.MiB * model.MiB
}

// WithOverhead gives each node the overhead of its shape, and returns the nodes.
func WithOverhead(nodes []model.Node) []model.Node {
	for i := range nodes {
		nodes[i].SetOverhead()
	}
	return nodes
}
