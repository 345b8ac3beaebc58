package placement

import "vcn/internal/calendar"

// volume returns the size of the largest volume that the node needs of a host of a class.
func (n *NodeRequest) volume(c class) int64 {
	if need, _ := n.need(c); need[calendar.Storage] == 0 {
		return 0
	}
	return n.VolumeBytes
}

// isBeyond reports whether a size exceeds a limit, which is 0 if there is none.
func isBeyond(size, limit int64) bool { return limit > 0 && size > limit }

// holds reports whether a host can make volumes as large as those of a task.
func (a *attempt) holds(t *task, host int) bool {
	return !isBeyond(t.volume, a.inv.hosts[host].VolumeBytesMax)
}
