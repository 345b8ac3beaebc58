package model

import (
	"slices"

	"vcn/api"
)

// HasOwnFiles reports whether people count on the files of a node's own disk. That is so where they log in, on data
// nodes, and in groups with kept disks. Files of /scratch do not count, because other nodes take them over.
func (r *Reservation) HasOwnFiles(n *Node) bool {
	if n.HasLogins() {
		return true
	}
	if n.Appliance == api.DataAppliance && !r.KeepsScratch(n) {
		return true
	}
	group, _ := r.Group(n.Group)
	return group.Disks == api.DisksKept && !n.Extra()
}

// HasRunOnDisk reports whether a node may have been ready with its present disk.
func (r *Reservation) HasRunOnDisk(n *Node) bool {
	switch {
	case n.Renewed:
		return false
	case !r.ParkedAt.IsZero():
		return true
	}
	return !r.ReadyAt.IsZero() && !n.Joining
}

// AloneKeepsScratch reports whether a node has files of /scratch that no other node could take.
func (r *Reservation) AloneKeepsScratch(n *Node) bool {
	return r.KeepsScratch(n) && !slices.ContainsFunc(r.Nodes, func(o Node) bool {
		stays := !o.Leaving && o.Power.OffCause() != OffByOwner
		return o.Name != n.Name && stays && r.KeepsScratch(&o)
	})
}

// SparedByRollout reports whether a rollout leaves a node as it is, because a new disk would lose /scratch.
func (r *Reservation) SparedByRollout(n *Node) bool {
	return r.Rollout != nil && r.Rollout.SparesScratch && !n.Renewed && r.AloneKeepsScratch(n)
}
