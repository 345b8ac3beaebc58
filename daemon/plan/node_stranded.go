package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// storePatience is how long a plain worker waits for a silent store before it gets a new disk.
const storePatience = 10 * time.Minute

// abandonsDisk reports whether a worker is to get a new disk now, because the store of its old one does not answer.
func abandonsDisk(v *fsm.View, r *model.Reservation, n *model.Node, now time.Time) bool {
	if n.Role != api.RoleWorker || v.AbandonRefused(n) != "" || !v.Uses(fsm.SilentStores) || v.KeepsBack() || v.Shutdown() != nil {
		return false
	}
	store, _ := v.Outage(n.Location())
	if store.PlannedAbsence() != "" {
		return false
	}
	if v.AwaitsNewDisk(n) { // the old one is gone already
		return true
	}
	if store.Shared || now.Sub(store.StatusSince) < storePatience || store.Away.After(now) {
		return false
	}
	if slices.ContainsFunc(v.LostTogether(), func(h model.Host) bool { return h.ID == store.ID }) {
		return false
	}
	// A store that only the leader cannot hear may still serve its nodes. Without its frontend a worker is of no use.
	standsStill := n.State != model.NodeReady && !n.Power.Off
	return standsStill && v.DisksAway(r, &r.Nodes[0]) == "" && hasDisposableDisk(r, n)
}

// hasDisposableDisk reports whether a worker's disk may be given up unasked. Earlier releases promised to keep it.
func hasDisposableDisk(r *model.Reservation, n *model.Node) bool {
	if n.Appliance == api.LoginAppliance || n.Appliance == api.DataAppliance || r.KeepsScratch(n) {
		return false
	}
	group, _ := r.Group(n.Group)
	return group.Disks != api.DisksKept && (r.ReplacesDisks || n.Extra())
}
