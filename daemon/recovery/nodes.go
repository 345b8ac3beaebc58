package recovery

import (
	"slices"

	"vcn/fsm/model"
)

// firstGeneration is above each generation that the state can have given out before this restore.
func (m *merger) firstGeneration() uint64 { return m.state.Era() << 32 }

// fenceNodes restarts each node of which a host may know more than its record. The stores then shut out whatever
// ran before, as after the loss of a host.
func (m *merger) fenceNodes() {
	fencedData := map[string]bool{} // by reservation
	for _, v := range m.volumes {
		if !v.gone && m.servedOtherwise(&v.Disk, v.index) {
			m.fenceDisk(&v.Disk, max(v.Generation, m.firstGeneration())+1)
			fencedData[v.Reservation] = true
		}
	}
	seats := map[nodeID]*model.Node{}
	for _, c := range m.clusters {
		r := &c.Reservation
		for i := range r.Nodes {
			n := &r.Nodes[i]
			disk := c.diskOf(n)
			if c.ended != "" || disk == nil {
				continue
			}
			otherData := i == 0 && (fencedData[r.ID] || m.hasOtherData(c))
			if otherData || m.servedOtherwise(&disk.Disk, c.index) || m.runsOtherwise(c, n) {
				m.restartNode(c, n, disk)
			}
			if c.hasNodes() {
				seats[nodeID{r.ID, n.Name}] = n
			}
		}
	}
	m.confirmHosts(seats)
}

// servedOtherwise reports whether a disk's store may serve it under a generation that its record lacks.
func (m *merger) servedOtherwise(d *model.Disk, index uint64) bool {
	store := m.byID[d.Location().Server()]
	if store == nil {
		_, forgotten := m.state.ForgottenHost(d.Location().Server())
		return !forgotten
	}
	work := store.serves[d.ID]
	reassigned := store.index > index && work != nil && work.Generation != d.Generation
	return reassigned || store.stored[d.ID].Generation > d.Generation
}

// runsOtherwise reports whether a node is in the middle of a move, or a newer assignment contradicts its record.
func (m *merger) runsOtherwise(c *cluster, n *model.Node) bool {
	id := nodeID{c.Reservation.ID, n.Name}
	if n.Destination() != "" || m.mirrors(n.Host, id) {
		return true
	}
	for _, h := range m.newerThan(c.index) {
		work := h.nodes[id]
		if work == nil {
			continue
		}
		sameMachine := h.Host == n.Host && work.Generation == n.Generation && work.Volume == n.Volume
		if !sameMachine || work.Restarts != n.Power.Restarts {
			return true
		}
	}
	return false
}

// mirrors reports whether a node's hypervisor may write to two copies of a disk. It would hang when one is removed.
func (m *merger) mirrors(host string, id nodeID) bool {
	h := m.byID[host]
	if h == nil || h.objects[objectID{model.KindMirror, id.reservation + "/" + id.name}] == nil {
		return false
	}
	return slices.ContainsFunc(h.Assignment.Transfers, func(x model.TransferWork) bool {
		return x.Way == model.WayMirror && nodeID{x.User.Reservation, x.User.Node} == id
	})
}

// hasOtherData reports whether a frontend may run with other data volumes than their records say.
func (m *merger) hasOtherData(c *cluster) bool {
	r := &c.Reservation
	front := &r.Nodes[0]
	if m.volume(func(v *volume) bool { return v.Reservation == r.ID && v.Node > front.Generation }) != nil {
		return true
	}
	h := m.byID[front.Host]
	if h == nil {
		return true // its host hears of a data volume before the store of its own disk needs to
	}
	work := h.nodes[nodeID{r.ID, front.Name}]
	if work == nil || work.Generation != front.Generation {
		return false
	}
	return slices.ContainsFunc(work.Data, func(d model.DiskWork) bool {
		return m.volume(func(v *volume) bool { return v.ID == d.Volume && v.Reservation == r.ID }) == nil
	})
}

// restartNode gives a node a generation that no host has seen.
func (m *merger) restartNode(c *cluster, n *model.Node, disk *model.Volume) {
	if slices.Contains(c.restarts, n.Name) {
		return
	}
	c.restarts = append(c.restarts, n.Name)
	if to := n.Destination(); to != "" {
		c.Reservation.Vacate(to, m.state.Index())
	}
	n.Recover(m.firstGeneration(), m.state.Index())
	m.fenceDisk(&disk.Disk, n.Generation)
}

func (m *merger) fenceDisk(d *model.Disk, generation uint64) {
	secret := ""
	if d.Secret != "" {
		secret = model.DataSecret(d.Secret, d.ID, generation)
	}
	*d = d.ServedTo(generation, d.User, secret)
}

// confirmHosts lists the hosts of whose nodes none can be running elsewhere. seats has the nodes of the merged state.
func (m *merger) confirmHosts(seats map[nodeID]*model.Node) {
	for _, h := range m.hosts {
		outdated := slices.ContainsFunc(h.Assignment.Nodes, func(work model.NodeWork) bool {
			n := seats[nodeID{work.Reservation, work.Node}]
			return n == nil || n.Host != h.Host || n.Generation != work.Generation
		})
		if !outdated && !h.Unverified {
			m.out.Confirmed = append(m.out.Confirmed, h.Host)
		}
	}
}
