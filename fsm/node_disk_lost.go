package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// DiskLost reports whether a worker of a cluster that runs needs a new disk, because the host of its old
// one is gone for good. For the frontend see FrontendRebuild.
func (r reader) DiskLost(n *model.Node) bool {
	return n.Role == api.RoleWorker && r.locationGone(n.Location()) && n.Admits(model.OpNewDisk)
}

// AbandonRefused says why a node cannot give up a disk whose store is silent, and may return. It is empty if it can.
//
// That store cannot shut the old node out. So the node stays on its host, which removes it before it starts the next
// generation. A silent host may still run a node whose disk it has or reaches, because that needs no lease of the leader.
func (r reader) AbandonRefused(n *model.Node) string {
	store, silent := r.Outage(n.Location())
	h, err := r.host(n.Host)
	switch {
	case !silent || store.Status == model.HostForgotten:
		return "the store of " + n.Name + " is not silent"
	case err != nil || h.Status != model.HostAlive:
		return "the host of " + n.Name + " does not answer either, so nothing shows that the node is off"
	case !n.Admits(model.OpNewDisk):
		return n.Name + " is leaving"
	}
	return ""
}

// FrontendAbandonRefused is AbandonRefused for a frontend. Its homes must not go with its disk.
func (r reader) FrontendAbandonRefused(res *model.Reservation) string {
	n := &res.Nodes[0]
	if !res.Running() || res.State == api.StateProvisioning {
		return res.Name + " is " + string(res.State)
	}
	if why := r.AbandonRefused(n); why != "" {
		return why
	}
	if !res.HomesApart() || n.HomeBytes > 0 {
		return "the homes are in the same store, which does not answer"
	}
	for _, m := range r.mounted(res) {
		if m.data == nil {
			continue
		}
		if h, silent := r.Outage(m.data.Location()); silent {
			return m.title() + " is on host " + h.Name + ", which is " + h.Status
		}
	}
	if n.Power.OffCause() != model.OffByOwner { // who asks for a renewal counts on its handover
		return "the state of its services, such as the queue of jobs, would be lost with the old disk. If it may be, stop it first: vcnctl node stop " +
			res.Name + " " + n.Name + " --now"
	}
	return ""
}

// abandonFrontendDisk gives a frontend a disk in another store at once, without the state of its services.
func (c NodeReinstall) abandonFrontendDisk(t *tx, r *model.Reservation) error {
	n, disk := &r.Nodes[0], c.Volumes[0]
	if len(c.Volumes) != 1 || disk.Node != n.Name {
		return invalid("a store for %d nodes: want the frontend alone", len(c.Volumes))
	}
	if why := t.FrontendAbandonRefused(r); why != "" {
		return fmt.Errorf("%s: %w", why, ErrState)
	}
	if err := cmp.Or(t.checkNewVolume(&disk, map[string]bool{}), t.checkLocation(model.LocationOn(c.Storage))); err != nil {
		return err
	}
	store := t.locationName(n.Location())
	t.emit(r.ID, n.Host, event.FrontendDiskAbandoned{Cluster: r.Name, Node: n.Name, Store: store, By: actorOf(c.By)})
	n.Sit(model.Seat{Host: n.Host, Storage: c.Storage})
	n.CancelMoves()
	n.BeginRenewal(&model.Volume{Disk: model.Disk{ID: disk.ID, User: disk.User, Secret: disk.Secret}}, t.index)
	(&edit{t: t, r: r}).succeed(event.StopReason{Cause: event.StopStoreSilent, Store: store})
	t.approved = true // its project has had this room all along
	return t.rebook(r.ID, bookingsOf(r))
}

// AwaitsNewDisk reports whether a node has given up its disk, and no store has made the next one yet.
func (r reader) AwaitsNewDisk(n *model.Node) bool { return n.Renewed && !r.disk(n.Volume).Made }

// checkAbandoned returns an error unless the moves of some workers are new disks in place of those on silent stores.
// It tells the owner of the disks that had content.
func (c NodesMove) checkAbandoned(t *tx, r *model.Reservation) error {
	var names, stores []string
	kept := false
	for _, name := range c.Abandons {
		n, ok := nodeNamed(r, name)
		if !ok || n.Role != api.RoleWorker {
			return invalid("%q is no worker of reservation %s", name, r.ID)
		}
		if no := t.AbandonRefused(n); no != "" {
			return fmt.Errorf("%s: %w", no, ErrState)
		}
		if !slices.ContainsFunc(c.Moves, func(m NodeMove) bool { return m.Node == name && m.Host == n.Host && m.Storage != "" }) {
			return invalid("node %s: want a new disk, and the host that it has", name)
		}
		if disk, _ := get(t.reader, tabVolumes, key(n.Volume)); disk.Made {
			kept = kept || t.keepsOldDisk(r, n, &disk)
			names, stores = append(names, name), append(stores, t.locationName(n.Location()))
		}
	}
	if slices.Sort(stores); len(names) > 0 {
		t.emit(r.ID, "", event.WorkerDisksAbandoned{Cluster: r.Name, Nodes: nodeSet(names), Stores: event.Few(slices.Compact(stores)), Kept: kept})
	}
	return nil
}

// replaceDisk gives a worker that has lost its disk a new one, and another host if its own is lost, too.
// A local disk is lost whenever its worker leaves its host. No storage host shuts the old worker out then:
// it is off, or its lease of the network has run out.
func (t *tx) replaceDisk(r *model.Reservation, n *model.Node, m NodeMove, abandons bool) error {
	recreated := event.NodeDiskRecreated{Cluster: r.Name, Node: n.Name, Cause: event.NewDiskHostGone}
	switch no := t.MoveRefused(r, n, t.now); {
	case t.DiskLost(n):
	case abandons:
		recreated.Cause, recreated.Former = event.NewDiskStoreSilent, t.locationName(n.Location())
	case !n.LocalDisk || m.Host == n.Host:
		return invalid("node %s: its disk on host %q is not lost", n.Name, n.Location().Server())
	case no != "":
		return fmt.Errorf("%s: %w", no, ErrState)
	default:
		recreated.Cause, recreated.Former = event.NewDiskWasLocal, t.hostName(n.Host)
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
	recreated.Store = t.locationName(n.Location())
	t.emit(r.ID, m.Host, recreated)
	return nil
}
