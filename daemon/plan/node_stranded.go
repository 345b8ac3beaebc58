package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// storePatience is how long a plain worker waits for a silent store before it gets a new disk.
const storePatience = 10 * time.Minute

// abandonsDisk reports whether a worker is to get a new disk now, because the store of its old one does not answer.
func abandonsDisk(v *fsm.View, r *model.Reservation, n *model.Node, now time.Time) bool {
	if n.Role != api.RoleWorker || v.AbandonRefused(n) != "" || v.KeepsBack() || v.Shutdown() != nil {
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
	return standsStill && v.DisksAway(r, &r.Nodes[0]) == "" && hasDisposableDisk(r, n) && imageIsAtHand(v, r, n)
}

// imageIsAtHand reports whether a living host has the image of a node's next disk. If none has, that disk would wait
// for the silent store as the old one does.
func imageIsAtHand(v *fsm.View, r *model.Reservation, n *model.Node) bool {
	return slices.ContainsFunc(v.ImageHosts(v.LatestImage(r.Recipes[n.Appliance])), func(id string) bool {
		h, _ := v.Host(id)
		return h.Status == model.HostAlive
	})
}

// hasDisposableDisk reports whether a worker's disk may be given up unasked. Earlier releases promised to keep it.
func hasDisposableDisk(r *model.Reservation, n *model.Node) bool {
	if n.Appliance == api.LoginAppliance || n.Appliance == api.DataAppliance || r.KeepsScratch(n) {
		return false
	}
	group, _ := r.Group(n.Group)
	return group.Disks != api.DisksKept && (r.ReplacesDisks || n.Extra())
}

// FrontendStranded reports whether a frontend stands still because the store of its own disk is silent.
func FrontendStranded(v *fsm.View, r *model.Reservation) bool {
	front := &r.Nodes[0]
	store, silent := v.Outage(front.Location())
	isDown := r.Running() && front.State != model.NodeReady
	return isDown && silent && store.Status != model.HostForgotten
}

// StoreForStrandedFrontend returns the store for the new disk of such a frontend: that of its homes, if it has room.
// The state of its services is lost with the old disk, so it gets none while the store may soon be back.
func (p *Planner) StoreForStrandedFrontend(r *model.Reservation, now time.Time) (string, error) {
	v, inv := p.snapshot()
	front := &r.Nodes[0]
	why := v.FrontendAbandonRefused(r)
	switch store, _ := v.Outage(front.Location()); {
	case !imageIsAtHand(v, r, front):
		why = "no host that answers has its image"
	case why != "":
	case store.PlannedAbsence() != "":
		why = "its store " + store.Name + " is off for " + store.PlannedAbsence()
	case now.Sub(store.StatusSince) < storePatience:
		why = "its store " + store.Name + " has been silent for less than ten minutes, and has the only copy of the state of its services"
	}
	if why != "" {
		return "", &Refusal{Code: api.CodeConflict, Detail: front.Name + " cannot get a new disk now: " + why}
	}
	b := calendar.Booking{From: now, Until: r.DiskBookedUntil(front), Amounts: front.DiskNeeds().Plus(front.DiskRates())}
	store, err := roomiest(v, inv, b, storeFilter{host: homeStore(v, &r.Spec), class: front.DiskClass, largestBytes: front.LargestVolume()})
	if err != nil {
		store, err = roomiest(v, inv, b, storeFilter{class: front.DiskClass, largestBytes: front.LargestVolume()})
	}
	return store, noRoomFor("the new disk of "+front.Name, err)
}
