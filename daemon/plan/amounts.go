package plan

import (
	"fmt"
	"math"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// The specification and the API name each resource in a field of its own. This file alone converts
// those fields; all else counts in calendar.Amounts. A test in test/structure sees to that.

// nodeShape returns a node's size as a specification has it.
func nodeShape(n *model.Node) api.NodeShape {
	return api.NodeShape{CPUs: n.CPUs, Memory: api.Quantity(n.MemoryBytes), Disk: api.Quantity(n.DiskBytes)}
}

// withGuestOf returns a shape with the cores and memory of another.
func withGuestOf(s, other api.NodeShape) api.NodeShape {
	s.CPUs, s.Memory = other.CPUs, other.Memory
	return s
}

// grownShape returns least with the larger sizes of preferred, where the user has written none.
func grownShape(written, least, preferred api.NodeShape) api.NodeShape {
	least.CPUs = grown(written.CPUs, least.CPUs, preferred.CPUs)
	least.Memory = grown(written.Memory, least.Memory, preferred.Memory)
	least.Disk = grown(written.Disk, least.Disk, preferred.Disk)
	return least
}

// withTwiceTheIncrease returns s with twice what it has beyond least.
func withTwiceTheIncrease(least, s api.NodeShape) api.NodeShape {
	s.CPUs, s.Memory, s.Disk = 2*s.CPUs-least.CPUs, 2*s.Memory-least.Memory, 2*s.Disk-least.Disk
	return s
}

// resized returns a copy of a node with the cores and memory of a shape.
func resized(n model.Node, s api.NodeShape) *model.Node {
	n.CPUs, n.MemoryBytes = s.CPUs, int64(s.Memory)
	n.SetOverhead()
	return &n
}

// amountText returns an amount with the name of its resource.
func amountText(of calendar.Info, n int64) string {
	if of.Bytes {
		return numberText(of, n) + " of " + of.Name
	}
	return of.Count(n)
}

// numberText returns an amount without that name.
func numberText(of calendar.Info, n int64) string {
	if of.Bytes && of.Use == calendar.ByTraffic {
		return api.Quantity(n).Short() + "/s"
	} else if of.Bytes {
		return api.Quantity(n).Short()
	}
	return fmt.Sprint(n)
}

// fillNode sets the size of a node of the API.
func fillNode(out *api.Node, n *model.Node) {
	out.CPUs, out.MemoryBytes, out.DiskBytes = n.CPUs, n.MemoryBytes, n.DiskBytes
	out.Memory, out.Disk = api.Quantity(n.MemoryBytes), api.Quantity(n.DiskBytes)
	out.NextCPUs, out.NextMemory = n.NextSize.CPUs, api.Quantity(n.NextSize.MemoryBytes)
	out.Devices, out.Dedicated, out.Limits = n.Devices, n.Dedicated, n.Limits
}

// apiAmounts returns amounts in the order and types in which the API has them.
func apiAmounts(a calendar.Amounts) (cpus int, memoryBytes, storageBytes int64) {
	return int(a[calendar.Cores]), a[calendar.Memory], a[calendar.Storage]
}

// fillHost sets what a host of the calendar offers.
func fillHost(out *api.CalendarHost, a calendar.Amounts) {
	out.CPUs, out.MemoryBytes, out.StorageBytes = apiAmounts(a)
	out.Memory, out.Storage = api.Quantity(out.MemoryBytes), api.Quantity(out.StorageBytes)
}

// fillSpan sets what a span of the calendar holds.
func fillSpan(out *api.CalendarSpan, a calendar.Amounts) {
	out.CPUs, out.MemoryBytes, out.StorageBytes = apiAmounts(a)
	out.Memory, out.Storage = api.Quantity(out.MemoryBytes), api.Quantity(out.StorageBytes)
}

// fillFree sets what is free in a step of the calendar.
func fillFree(out *api.CalendarFree, a calendar.Amounts) {
	out.CPUs, out.MemoryBytes, out.StorageBytes = apiAmounts(a)
	out.Memory, out.Storage = api.Quantity(out.MemoryBytes), api.Quantity(out.StorageBytes)
}

// fillRow sets what the hosts of a row of the overview offer.
func fillRow(out *api.OverviewRow, a calendar.Amounts) {
	out.CPUs, out.MemoryBytes, out.StorageBytes = apiAmounts(a)
}

// fillHeld sets what a reservation holds of a row of the overview. The units of a pool's row are devices.
func fillHeld(out *api.OverviewHeld, a calendar.Amounts) {
	out.CPUs, out.MemoryBytes, out.StorageBytes = apiAmounts(a)
	out.Devices = int(a[calendar.Units])
}

// fillStep sets what is free in a step of the overview, of the resources that have one of some uses.
// The mean of a size is rounded down, any other to the nearest number.
func fillStep(out *api.OverviewStep, room placement.Room, use calendar.Use) {
	var mean calendar.Amounts
	for r := range calendar.Resources {
		if mean[r] = int64(room.Mean[r]); !r.Info().Bytes {
			mean[r] = int64(math.Round(room.Mean[r]))
		}
	}
	out.CPUs, out.MemoryBytes, out.StorageBytes = apiAmounts(room.Least.Only(use))
	out.CPUsMean, out.MemoryBytesMean, out.StorageBytesMean = apiAmounts(mean.Only(use))
}

// SmallestNode returns what a node of the default size takes of its host.
func SmallestNode() calendar.Amounts {
	return resized(model.Node{}, api.NodeShape{CPUs: api.DefaultCPUs, Memory: api.DefaultMemory}).Needs().Only(calendar.ByNode)
}
