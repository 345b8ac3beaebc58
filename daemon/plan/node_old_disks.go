package plan

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// NodeLoss says why a request would destroy files on a node's disk.
type NodeLoss struct{ Node, Why string }

// UnkeptDisks returns the nodes whose old disks should be kept if they got new ones now, but cannot be. The nodes share
// the capacity of their stores in the given order.
func (p *Planner) UnkeptDisks(r *model.Reservation, nodes []*model.Node, now time.Time) (unkept []NodeLoss) {
	v := p.state.View()
	m, _ := v.Meta()
	keep := m.Policy.KeepDeleted
	var inv *placement.Inventory
	taken := map[string]int64{}
	for _, n := range nodes {
		store, _ := v.Host(n.Location().Server())
		switch v.OldDisk(r, n) {
		case fsm.OldDiskUnreachable:
			unkept = append(unkept, NodeLoss{n.Name, fmt.Sprintf("the disk of %s is local to host %s, which serves no volumes", n.Name, store.Name)})
		case fsm.OldDiskKept:
			if inv == nil { // most nodes need none, and it is a copy
				_, inv = p.snapshot()
			}
			if free, _ := inv.Free(store.ID, now, now.Add(keep)); free[calendar.Storage]-taken[store.ID] >= n.DiskBytes {
				taken[store.ID] += n.DiskBytes
				continue
			}
			unkept = append(unkept, NodeLoss{n.Name, fmt.Sprintf("the store %s lacks the capacity to keep the old disk of %s (%s) for %s",
				store.Name, n.Name, api.Quantity(n.DiskBytes).Short(), api.FormatDuration(keep))})
		}
	}
	return unkept
}

// freeCapacity is the advice for a store that cannot keep an old disk.
var freeCapacity = wording.Run("purge a deleted volume of that store", "volume delete NAME --deleted --purge")

// oldNodeMayWrite refuses to take back a replaced disk before its store has cut the node off.
func oldNodeMayWrite(v *fsm.View, d *model.DataVolume) error {
	store, _ := v.Host(d.Location().Server())
	next := "try again in a minute"
	if store.Status != model.HostAlive {
		next = "try again when that store answers; the disk does not expire meanwhile"
	}
	return &Refusal{Code: api.CodeConflict, Remedies: advice{wording.Do(next)},
		Detail: "the store " + store.Name + " has not yet confirmed that the old node has stopped writing to " + d.Name}
}

// couldBootFrom refuses the former disk of a node for a cluster with an imported image. Such an image finds its root by
// UUID or label, and so could boot from that disk. The images that vcn builds always boot from their first disk.
func couldBootFrom(d *model.DataVolume) error {
	return &Refusal{Code: api.CodeConflict, Detail: d.Name + " was the disk of a node, and a frontend with an imported image could boot from it",
		Remedies: advice{api.Step("mount it in a cluster without an imported image%s", api.Hint("--image"))}}
}
