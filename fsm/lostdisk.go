package fsm

import (
	"fmt"

	"vcn/api"
)

// DiskLost reports whether a worker of a cluster that runs needs a new disk, because the host of its old
// one is gone for good. The frontend's disk cannot be replaced: the homes are lost with its host.
func (v *View) DiskLost(n *Node) bool { return v.diskLost(n) }

func (r reader) diskLost(n *Node) bool {
	return n.Role == api.RoleWorker && !n.Leaving && r.locationGone(n.Location())
}

// replaceDisk gives a worker that has lost its disk a new one, and another host if its own is lost, too.
func (t *tx) replaceDisk(r *Reservation, n *Node, m NodeMove) error {
	if !t.diskLost(n) {
		return invalid("node %s: its disk on host %q is not lost", n.Name, n.Location().Server())
	}
	if err := t.checkHost(m.Host, api.ClassCompute); err != nil {
		return fmt.Errorf("node %s: %w", n.Name, err)
	}
	seat := Seat{m.Host, m.Storage}
	if err := t.checkLocation(seat.Location()); err != nil {
		return fmt.Errorf("disk of node %s: %w", n.Name, err)
	}
	v := Volume{Node: n.Name, Disk: Disk{ID: m.Volume, User: m.User, Secret: m.Secret}}
	if err := t.checkNewVolume(&v, map[string]bool{}); err != nil {
		return err
	}
	if !t.alive(n.Host) {
		r.vacate(n.Host, t.index)
	}
	if n.Power.leavesHost() {
		n.Power = Power{}
	}
	n.Sit(seat)
	n.Stays = ""
	t.swapDisk(r, n, v)
	n.State, n.Since, n.Message = NodeVolume, t.now, ""
	t.event(r.ID, m.Host, "node.reinstalling", "%s of %s gets a new disk on host %s: the host of the old one is gone for good", n.Name, r.Name, t.locationName(n.Location()))
	return nil
}
