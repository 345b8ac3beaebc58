package recovery

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

const endedSince = "it has ended in the time that the restored control state has missed"

// locateDisks brings each disk up to what the stores and the hosts of nodes know beyond its record.
func (m *merger) locateDisks() {
	for _, v := range m.volumes {
		v.gone = !m.locateDisk(&v.Disk, v.index)
	}
	for _, v := range m.volumes {
		if !v.gone && v.GoneIndex == 0 {
			m.updateFromStore(v)
			m.endCopy(v)
		}
	}
	for _, c := range m.clusters {
		if c.Reservation.Placed() {
			m.locateNodeDisks(c)
		} else {
			m.followKeptHomes(c)
			m.followRunVolume(c)
			m.awaitAbsentStores(c)
		}
		m.matchHomes(c)
	}
}

// locateDisk follows the moves of a disk since the index of its record. It returns false if the disk was removed since.
func (m *merger) locateDisk(d *model.Disk, index uint64) bool {
	moveTo := func(p place) {
		d.MovedFrom = d.Location().Server()
		d.Locate(model.LocationOn(p.store))
		d.Moves, d.Made = p.moves, true
	}
	for _, h := range m.newerThan(index) {
		if p, named := h.places[d.ID]; named && p.moves > d.Moves {
			moveTo(p)
			index = h.index
		}
	}
	for _, h := range m.hosts { // a store that has lost its assignment still has its labels
		if moves := h.stored[d.ID].Label.Moves; h.Unverified && moves > d.Moves {
			moveTo(place{h.Host, moves})
			return true
		}
	}
	store := m.byID[d.Location().Server()]
	if store == nil || store.index <= index {
		return true
	}
	if store.serves[d.ID] != nil || store.receiving(d.ID) != nil {
		return true
	}
	for _, h := range m.hosts { // the target of a move may be the last to hear of the switch
		if x := h.receiving(d.ID); x != nil && x.From == store.Host && h.stored[d.ID].ID != "" {
			moveTo(place{h.Host, d.Moves + 1})
			return true
		}
	}
	return false
}

// mayBeAhead reports whether the store of a data volume may know more than the volume's record.
func (m *merger) mayBeAhead(v *volume) bool {
	store := m.byID[v.Location().Server()]
	return store == nil || store.Unverified || store.index > v.index
}

// updateFromStore assumes of a data volume whatever keeps it from being deleted as blank or as a mere snapshot.
func (m *merger) updateFromStore(v *volume) {
	if v.Last != "" || m.mayBeAhead(v) {
		v.Unused = false
	}
	store := m.byID[v.Location().Server()]
	if v.LastUse != nil && (store == nil || store.Unverified) { // a closed cluster may have had it since
		v.LastUse = v.LastUse.Closed()
	}
	if v.Origin != "" && (store == nil || store.stored[v.ID].Label.LeftSchedule(true)) {
		v.Origin, v.Original = "", api.Original{}
		v.notes = append(v.notes, "no schedule deletes it any more, because a cluster may have written to it")
	}
	if store != nil && store.serves[v.ID] != nil {
		v.SizeBytes = max(v.SizeBytes, store.serves[v.ID].SizeBytes)
	}
}

// endCopy puts a copy to use that is whole. One that cannot be finished is left Filling, and the state gives it up.
func (m *merger) endCopy(v *volume) {
	if m.isWhole(v) && v.Replaces == "" {
		v.Made, v.Filling, v.From = true, false, ""
	}
	if v.From == "" {
		return
	}
	from := m.volume(func(o *volume) bool { return o.ID == v.From && o.GoneIndex == 0 })
	if from == nil || from.Reservation != "" || from.Location() != v.Location() {
		v.Filling, v.From = true, ""
	}
}

func (m *merger) isWhole(v *volume) bool {
	if !m.hasDisk(&v.Disk) {
		return false
	}
	store := m.byID[v.Location().Server()]
	if !v.Filling || store.serves[v.ID] != nil || store.stored[v.ID].Label.Name != "" {
		return true
	}
	x := store.receiving(v.ID)
	switch {
	case x == nil:
		return false
	case x.Way != model.WayMirror:
		return store.reports(model.KindIncoming, v.ID, model.ObjReady)
	}
	writer := m.byID[x.User.Host]
	if writer == nil {
		return false
	}
	mirror := writer.objects[objectID{model.KindMirror, x.User.Reservation + "/" + x.User.Node}]
	return mirror != nil && mirror.Migration == x.Try && mirror.State == model.ObjReady
}

// volume returns the newest data volume that matches and is not gone, or nil.
func (m *merger) volume(match func(*volume) bool) *volume {
	if i := slices.IndexFunc(m.volumes, func(v *volume) bool { return !v.gone && match(v) }); i >= 0 {
		return m.volumes[i]
	}
	return nil
}

// locateNodeDisks finds the disks of a cluster's nodes. A cluster whose frontend has none any more has ended.
func (m *merger) locateNodeDisks(c *cluster) {
	r := &c.Reservation
	for i := range r.Nodes {
		n := &r.Nodes[i]
		disk := c.diskOf(n)
		if disk == nil {
			continue
		}
		replaced := slices.ContainsFunc(m.volumes, func(v *volume) bool { return v.ID == disk.ID }) // it is a data volume now
		switch found := !replaced && m.locateDisk(&disk.Disk, c.index); {
		case found:
		case m.takeLaterDisk(c, n, disk):
		case i == 0:
			c.ended = endedSince
			return
		case r.KeepsDisks() && n.LeftIndex == 0:
			disk.ID = fmt.Sprintf("%.40s-r%d", disk.ID, m.state.Era())
			disk.Made, disk.ImageDigest, disk.Moves = false, "", 0
			c.notes = append(c.notes, n.Name+" gets a new disk, because its own was removed")
			m.restartNode(c, n, disk)
		}
		n.Volume = disk.ID
		n.Sit(model.Seat{Host: n.Host, Storage: disk.Location().Server()})
	}
}

// diskOf returns the own disk of a node, or nil.
func (c *cluster) diskOf(n *model.Node) *model.Volume {
	for i := range c.Volumes {
		if c.Volumes[i].Node == n.Name {
			return &c.Volumes[i]
		}
	}
	return nil
}

// takeLaterDisk gives a node the disk of a reinstallation that its record lacks. It returns false if no store has one.
func (m *merger) takeLaterDisk(c *cluster, n *model.Node, disk *model.Volume) bool {
	if n.LocalDisk {
		return false
	}
	for _, h := range slices.Backward(m.newerThan(c.index)) {
		for _, w := range h.Assignment.Volumes {
			if w.Blank || (nodeID{w.Reservation, w.Node}) != (nodeID{disk.Reservation, disk.Node}) || w.ID == disk.ID {
				continue
			}
			disk.ID, disk.Made, disk.ImageDigest, disk.Moves = w.ID, w.Made, w.ImageDigest, w.Label.Moves
			disk.Locate(model.LocationOn(h.Host))
			if _, known := m.state.Image(w.Recipe); known {
				disk.Recipe = w.Recipe
			}
			m.restartNode(c, n, disk)
			return true
		}
	}
	return false
}

// matchHomes brings a cluster and the disk of its homes into line. A cluster whose homes were deleted has ended.
func (m *merger) matchHomes(c *cluster) {
	r := &c.Reservation
	front := &r.Nodes[0]
	homes := m.volume(func(v *volume) bool { return v.Of == r.ID })
	deleted := m.volume(func(v *volume) bool { return v.Deleted != nil && v.Deleted.Of == r.ID })
	deletedSince := deleted != nil && r.State != api.StateEnding
	removedSince := homes == nil && front.HomeBytes > 0 && r.KeepsDisks()
	switch {
	case deletedSince || removedSince:
		c.ended = endedSince
	case homes != nil && front.HomeBytes > 0:
		front.HomeBytes = homes.SizeBytes
	}
}
