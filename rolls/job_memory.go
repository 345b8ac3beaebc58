package rolls

import (
	"slices"

	"vcn/internal/jobmemory"
)

// JobMemoryMiB returns the memory that a scheduler offers of the node.
func (n Node) JobMemoryMiB() int { return jobmemory.Offered(n.MemoryMiB) }

// JobMemoryMiB returns the memory that a scheduler offers of each node.
func (g Group) JobMemoryMiB() int { return jobmemory.Offered(g.MemoryMiB) }

// JobMemoryPerCPUMiB returns the memory for each core of a job that asks for none. With it, such jobs can use all cores
// of each group. It is 0 if there is no group.
func (d Data) JobMemoryPerCPUMiB() int {
	var shares []int
	for _, g := range slices.Concat(d.Groups, d.Spare) {
		shares = append(shares, g.JobMemoryMiB()/g.CPUs)
	}
	if len(shares) == 0 {
		return 0
	}
	return slices.Min(shares)
}
