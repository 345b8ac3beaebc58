package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/fsm/model"
)

// DiskLost reports whether a worker of a cluster that runs needs a new disk, because the host of its old
// one is gone for good. The frontend's disk cannot be replaced: the homes are lost with its host.
func (r reader) DiskLost(n *model.Node) bool {
	return n.Role == api.RoleWorker && r.locationGone(n.Location()) && n.Admits(model.OpNewDisk)
}

// replaceDisk gives a worker that has lost its disk a new one, and another host if its own is lost, too.
// A local disk is lost whenever its worker leaves its host. No storage host shuts the old worker out then:
// it is off, or its lease of the network has run out.
func (t *tx) replaceDisk(r *model.Reservation, n *model.Node, m NodeMove) error {
	why := "the host of the old one is gone for good"
	switch no := t.MoveRefused(r, n, t.now); {
	case t.DiskLost(n):
	case !n.LocalDisk || m.Host == n.Host:
		return invalid("node %s: its disk on host %q is not lost", n.Name, n.Location().Server())
	case no != "":
		return fmt.Errorf("%s: %w", no, ErrState)
	default:
		why = "it leaves host " + t.hostName(n.Host) + ", and its disk was local"
	}
	stays := m.Host == n.Host && t.alive(n.Host) && t.has(newDiskOnCordonedHost) // a cordon keeps only new nodes away
	if err := t.checkHost(m.Host, api.ClassCompute); err != nil && !stays {
		return fmt.Errorf("node %s: %w", n.Name, err)
	}
	seat := model.Seat{Host: m.Host, Storage: m.Storage}
	if err := t.checkDiskOf(n, seat, t.now); err != nil {
		return fmt.Errorf("disk of node %s: %w", n.Name, err)
	}
	v := model.Volume{Node: n.Name, Disk: model.Disk{ID: m.Volume, User: m.User, Secret: m.Secret}}
	if err := t.checkNewVolume(&v, map[string]bool{}); err != nil {
		return err
	}
	if !t.alive(n.Host) {
		if n.LocalDisk {
			n.NoteFailover(t.now)
		}
		r.Vacate(n.Host, t.index)
	}
	if n.Evict && (n.LocalDisk || t.has(newDiskEndsDrain)) {
		n.DrainFrom(0)
	}
	n.Sit(seat)
	n.SetStays("")
	t.swapDisk(r, n, v, n.Power.OffCause() == model.OffEvicted)
	if n.Role == api.RoleWorker && n.Power.Off { // it does not come back, so no other worker may wait for that
		n.EndNewDisk()
	}
	n.SetState(model.NodeVolume, "", t.now)
	t.event(r.ID, m.Host, "node.reinstalling", "%s of %s gets a new disk on host %s: %s", n.Name, r.Name, t.locationName(n.Location()), why)
	return nil
}
