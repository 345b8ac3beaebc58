package world

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

// disks remembers what happened to volumes. A volume that a node has written to is somebody's.
type disks struct {
	w       *World
	used    map[string]bool
	lost    map[string]bool  // with the disks of their host
	records map[string]int64 // that guests have written and flushed
	// sources has the volume that each backup was copied from. A host may save one that the state has given up.
	sources map[backupKey]string
	// staleCaches have a write that their disk has lost.
	staleCaches map[pageCache]lostWrite
}

// ensure is told before a volume is made, or left as it is.
func (d *disks) ensure(h *host, s hostops.VolumeSpec) {
	for _, id := range h.machine.Inventory().Volumes {
		if id == s.ID {
			return
		}
	}
	anew := d.used[s.ID] && !slices.Contains(h.incoming, s.ID)
	if anew && !d.w.excuseIf(d.w.gaps.unmade[s.ID] && d.lost[s.ID], remadeDisk) {
		d.w.fail("%s makes volume %s anew, which a node has written to", h.id, s.ID)
	}
}

// remove is told before a volume is removed, with the state that has ordered it.
func (d *disks) remove(h *host, id string, v *fsm.View) {
	beginsRestore := d.lost[id] && slices.Contains(h.incoming, id)
	if h.hasLast(id) {
		d.w.must("remove volume", cmp.Or(d.w.custody.checkRemoval(h, id), d.w.oldDisks.checkRemoval(h, id)))
	}
	if disk := diskOf(v, id); h.hasLast(id) && (disk.ID == "" || disk.Made || d.used[id]) {
		d.lost[id] = true // a node that is ending may still have it
	}
	if data, ok := v.DataVolume(id); ok && data.GoneIndex == 0 && !data.Filling && !beginsRestore && data.Location().On(h.id) {
		if r, own := v.Reservation(data.Of); !own {
			d.w.fail("%s removes data volume %s, which nobody has deleted", h.id, data.Name)
		} else if r.State != api.StateEnding || r.Outcome == api.StateParked {
			d.w.fail("%s removes the homes of %s, which is %s", h.id, r.Name, r.State)
		}
	}
	vol, ok := v.Volume(id)
	if !ok || !vol.Location().On(h.id) {
		return
	}
	if r, ok := v.Reservation(vol.Reservation); ok && (r.State != api.StateEnding || r.Outcome == api.StateParked) {
		d.w.fail("%s removes volume %s of %s/%s, which is %s", h.id, id, r.Name, vol.Node, r.State)
	}
}

// moved is told after each step that changed something on a host. It checks all hosts together.
func (w *World) moved(what string) {
	w.must(what, cmp.Or(w.checkWriters(), w.checkAddresses(), w.checkVLANs(), w.checkDevices(), w.checkGuestSizes()))
}

func (w *World) must(after string, err error) {
	if err != nil {
		w.fail("after %s: %v", after, err)
	}
}

// least returns the error whose text sorts first. Hosts list things in any order, and a world has to fail
// with the same words each time.
func least(a, b error) error {
	if a == nil || b.Error() < a.Error() {
		return b
	}
	return a
}

// checkWriters returns an error if a volume has two writers, or one that remembers an older content.
func (w *World) checkWriters() (err error) {
	all := w.fabric.Writers()
	for i := range all {
		w.disks.used[all[i].Volume] = true
		for j := range all {
			if i != j && all[i].Volume == all[j].Volume {
				err = least(err, fmt.Errorf("volume %s has two writers: %+v and %+v", all[i].Volume, all[i], all[j]))
			}
		}
	}
	if stale := w.fabric.Stale(); err == nil && len(stale) > 0 {
		return fmt.Errorf("%s went on from a memory that is older than its disk", stale[0])
	}
	if err == nil {
		return cmp.Or(w.checkCaches(all), w.write(all))
	}
	return err
}

// noteIPs remembers the IP addresses that an assignment puts into the seeds of its nodes.
func (w *World) noteIPs(as *model.Assignment) {
	for _, n := range as.Nodes {
		for _, o := range as.Clusters[n.Reservation].Nodes {
			if o.Name == n.Node {
				node := hostops.LeasedNode{Reservation: n.Reservation, Node: n.Node, Generation: n.Generation}
				w.ips[node] = slices.DeleteFunc([]string{o.PrivateIP, o.PublicIP}, func(ip string) bool { return ip == "" })
			}
		}
	}
}

// address is a MAC or IP address of a node that runs.
type address struct {
	value string
	node  hostops.LeasedNode
	on    *host
}

func (a *address) heard() bool { return a.on.machine.Speaks(a.node) }

// publicNetwork is hostops.Neighbours: each frontend that can be heard answers for its address.
type publicNetwork struct{ w *World }

func (n publicNetwork) WhoHas(_ context.Context, _ string, addr netip.Addr) (macs []string, err error) {
	for _, h := range n.w.hosts {
		var candidates []address
		for d, spec := range h.machine.Active {
			if slices.Contains(n.w.ips[leasedNode(d)], addr.String()) {
				candidates = append(candidates, address{spec.NICs[len(spec.NICs)-1].MAC, leasedNode(d), h})
			}
		}
		for _, c := range candidates {
			if c.heard() {
				macs = append(macs, c.value)
			}
		}
	}
	return macs, nil
}

// checkAddresses returns an error if nodes of two clusters have one address, or if two nodes with one
// address can be heard.
func (w *World) checkAddresses() (err error) {
	all := w.addresses[:0]
	for _, h := range w.hosts {
		for d, spec := range h.machine.Active {
			for i := range spec.NICs {
				all = append(all, address{spec.NICs[i].MAC, leasedNode(d), h})
			}
			for _, ip := range w.ips[leasedNode(d)] {
				all = append(all, address{ip, leasedNode(d), h})
			}
		}
	}
	w.addresses = all
	for i := range all {
		for j := range all {
			switch a, b := &all[i], &all[j]; {
			case i == j || a.value != b.value:
			case a.node.Reservation != b.node.Reservation && !w.excuseIf(w.gaps.orphans[a.node.Reservation] || w.gaps.orphans[b.node.Reservation], lostNetwork):
				err = least(err, fmt.Errorf("%s is the address of a node of %s and, on %s, of %s", a.value, a.node.Reservation, b.on.id, b.node.Reservation))
			case a.heard() && b.heard():
				err = least(err, fmt.Errorf("%s is the address of two nodes: one on %s, one on %s", a.value, a.on.id, b.on.id))
			}
		}
	}
	return err
}

// checkVLANs returns an error if a host carries a VLAN for another cluster than the one that has it.
func (w *World) checkVLANs() (err error) {
	for _, h := range w.hosts {
		stale := map[int]string{}
		for vlan, id := range h.machine.Carried { // the host is locked meanwhile
			if w.vlans[vlan] != id && h.alone[vlan] != id {
				stale[vlan] = id
			}
		}
		for vlan, id := range stale {
			if !w.excuseIf(w.gaps.orphans[id] && !(w.hearsCluster(id) && w.hearsCluster(w.vlans[vlan])), lostNetwork) {
				err = least(err, fmt.Errorf("%s carries VLAN %d for %s, which has given it back", h.id, vlan, id))
			}
		}
	}
	return err
}

// hearsCluster reports whether a node of a cluster can use its networks. It goes by the last checkAddresses.
func (w *World) hearsCluster(id string) bool {
	return slices.ContainsFunc(w.addresses, func(a address) bool { return a.node.Reservation == id && a.heard() })
}

// checkState checks the replicated state after a commit.
func (w *World) checkState() {
	v := w.log.view
	w.people.check(v)
	clear(w.vlans)
	for r := range v.EachReservation() {
		vlan := r.VLAN
		if r.HeldNetwork != nil {
			vlan = r.HeldNetwork.VLAN
		}
		if !r.Live() || vlan == 0 {
			continue
		}
		if other, two := w.vlans[vlan]; two {
			w.fail("VLAN %d is of %s and of %s", vlan, other, r.ID)
		}
		w.vlans[vlan] = r.ID
	}
	w.moved("a commit")
	w.must("a commit", cmp.Or(w.checkCopies(), w.checkPlugged(), w.access.checkState(v), w.villagers.checkState(v)))
	if (w.log.index+w.seed)%checkEvery == 0 {
		if err := fsm.CheckInvariants(v); err != nil {
			w.fail("after entry %d: %v", w.log.index, err)
		}
	}
}

// checkEntry checks what the entry e has made of the state before it.
func (w *World) checkEntry(e *entry, before *fsm.View) {
	v := w.log.view
	w.followShutdown(before, v)
	w.must("a commit", cmp.Or(checkCordons(before, v, e), checkImages(before, v, e), w.checkUpdates(v, e), w.mail.check(before, v)))
	w.must("a commit", cmp.Or(w.books.check(before, v), w.checkRenewals(before, v), w.checkContents(before, v), w.checkLosses(before, v)))
	if w.staffed {
		w.must("a commit", cmp.Or(checkAccounts(before, v), w.links.check(before, v)))
	}
	w.must("a commit", cmp.Or(w.budgets.check(before, v), w.queues.check(before, v, e), w.checkDivision(before, v, e), w.bounds.check(before, v, e)))
	w.must("a commit", cmp.Or(w.checkReboots(before, v), w.patching.check(before, v, e)))
	w.must("a commit", cmp.Or(w.shares.check(before, v, e), w.villagers.checkEntry(before, v, e)))
	w.oldDisks.follow(before, v)
	w.must("a commit", cmp.Or(checkBookingsKept(before, v, e), checkTokenWarnings(before, v), w.checkForewarnings(before, v)))
	if w.renumbers() {
		w.must("a commit", checkPools(before, v))
	}
	if w.maintains {
		w.must("a commit", checkClosed(before, v))
	}
	w.must("a commit", cmp.Or(w.quotas.check(before, v, e), w.custody.check(before, v), w.uids.check(v)))
}

// checkEvery is how many entries are committed between two full checks of the state. What is wrong
// mostly stays wrong. The seed says which entries these are.
const checkEvery = 8
