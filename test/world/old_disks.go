package world

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// formatKeepsOldDisks is the first log format whose release promises to keep the replaced disks of nodes.
const formatKeepsOldDisks = 10

// oldDisks checks that a store keeps the replaced disk of a frontend or a login node, and any disk that was abandoned
// while the store was silent. It goes by the nodes that people could use and by what stores remove. It does not read
// the deleted volumes of the state. People in the worlds confirm no loss of data, so only a purge lets such a disk go early.
type oldDisks struct {
	w        *World
	ran      map[string]bool     // disks whose node was ready in a usable cluster
	promised map[string]*oldDisk // by disk
}

// oldDisk is a replaced disk that its owner can count on.
type oldDisk struct {
	name, store string
	left        time.Duration // of the time for which it is kept, at the instant counted
	counted     time.Time
}

// follow notes the disks that an entry has replaced, and lets the time of the others pass unless their store is silent.
func (o *oldDisks) follow(before, v *fsm.View) {
	for _, d := range o.promised {
		d.count(before)
	}
	for r := range v.EachReservation() {
		if r.Modified != v.Index() {
			continue
		}
		old, _ := before.Reservation(r.ID)
		for i := range r.Nodes {
			n := &r.Nodes[i]
			if n.State == model.NodeReady && (r.State == api.StateReady || r.State == api.StateActive) {
				o.ran[n.Volume] = true
			}
			at := slices.IndexFunc(old.Nodes, func(was model.Node) bool { return was.Name == n.Name })
			if at >= 0 && r.Running() && old.Nodes[at].Volume != n.Volume {
				o.promise(before, r, &old.Nodes[at])
			}
		}
	}
}

func (o *oldDisks) promise(before *fsm.View, r *model.Reservation, n *model.Node) {
	store := o.w.host(n.Location().Server())
	if !o.ran[n.Volume] || before.Format() < formatKeepsOldDisks || store == nil || store.gone || !store.has(api.ClassStorage) {
		return
	}
	known, _ := before.Host(store.id)
	hadLogins := n.Role == api.RoleFrontend || n.Appliance == api.LoginAppliance
	if hadLogins || known.Status != model.HostAlive {
		o.promised[n.Volume] = &oldDisk{name: n.Name + " of " + r.Name, store: store.id, left: o.w.custody.keep, counted: time.Now()}
	}
}

func (d *oldDisk) count(v *fsm.View) {
	if h, _ := v.Host(d.store); h.Status == model.HostAlive {
		d.left -= time.Since(d.counted)
	}
	d.counted = time.Now()
}

// checkRemoval returns an error if a store removes a replaced disk early, and nobody has consented to that.
func (o *oldDisks) checkRemoval(h *host, id string) error {
	d := o.promised[id]
	if d == nil || o.w.custody.purges(id) {
		return nil
	}
	if d.count(o.w.log.view); d.left > early {
		return fmt.Errorf("%s removes the old disk %s of %s, which was to stay for another %s", h.id, id, d.name, d.left.Round(time.Second))
	}
	return nil
}
