package fsm

import (
	"slices"

	"vcn/api/event"
	"vcn/fsm/model"
)

// A store that crashes loses the writes that it has acknowledged and not yet flushed. A guest on another host survives
// that crash, and its caches no longer match its disk. So the store refuses the disk's generation, and reports
// LostWrites. The node then gets the next generation: its host cuts it off, and it replays its journals when it boots.
//
// Other nodes keep running. The frontend exports its files synchronously, so its workers see an ordinary crash of
// their NFS server.

// EventWritesLost tells an owner that nodes boot again, because their store has crashed.
const EventWritesLost = "node.writes_lost"

// restartAfterLostWrites gives the next generation to each node whose disk has lost writes.
func (e *edit) restartAfterLostWrites() {
	t, r := e.t, e.r
	var restarted, stores []string
	for i := range r.Nodes {
		if e.unaffected(i) {
			continue
		}
		n := &r.Nodes[i]
		store, lost := t.storeThatLostWrites(r, n)
		if !lost {
			continue
		}
		e.bootAgain(n)
		if !n.Power.Off {
			restarted, stores = append(restarted, n.Name), append(stores, store)
		}
	}
	if len(restarted) == 0 {
		return
	}
	slices.Sort(stores)
	t.emit(r.ID, "", event.NodeWritesLost{Cluster: r.Name, Nodes: nodeSet(restarted), Stores: event.Few(slices.Compact(stores))})
}

// storeThatLostWrites returns the name of a store that refuses a disk of a node. It leaves out nodes that are being
// removed, and those on lost hosts. The latter get a new generation by a failover, or here once their host is back.
func (t *tx) storeThatLostWrites(r *model.Reservation, n *model.Node) (name string, lost bool) {
	if n.LeftIndex != 0 || n.Fenced || !t.alive(n.Host) {
		return "", false
	}
	for _, d := range t.disksOf(r, n) {
		if o, ok := t.diskReport(d); ok && o.LostWrites && o.Generation == d.Generation {
			return t.locationName(d.Location()), true
		}
	}
	return "", false
}

// bootAgain discards the memory of a node, and serves its own disk to its next generation. Data volumes follow their
// frontend in attachDataVolumes.
func (e *edit) bootAgain(n *model.Node) {
	t := e.t
	var migrationGeneration uint64
	if n.Destination() != "" {
		migrationGeneration = n.Migration.Generation
		e.abortMigration(n, false, event.MigrationObstacle{Cause: event.AbortWritesLost})
	}
	e.change(n).Recover(migrationGeneration, t.index)
	t.editDisk(n.Volume, func(d *model.Disk) {
		*d = d.ServedTo(n.Generation, d.User, model.DataSecret(d.Secret, d.ID, n.Generation))
	})
	t.touchAll(e.r.ID)
}
