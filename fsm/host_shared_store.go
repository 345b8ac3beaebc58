package fsm

import (
	"fmt"
	"iter"
	"slices"

	"vcn/api/event"
	"vcn/fsm/model"
)

// A shared store, such as a pool of Ceph, is a Host with Shared set. It is booked, cordoned and drained as any
// storage host, and gets an assignment. It is no machine: the leader does its work and reports for it.
//
// A storage host cuts the session of an old writer. A shared store cannot tell which sessions a lost host has. So
// it bars that host's address before a disk goes to anybody else, until the host has removed its old nodes.

const tabBars table[model.Bar] = "bars"

var _ = registerTable(tabBars, schema[model.Bar]{place: 33, since: 6, id: func(b *model.Bar) string { return key(b.Addr) }})

// Machines returns the hosts that are no shared store, by id.
func (v *View) Machines() []model.Host {
	return slices.DeleteFunc(v.Hosts(), func(h model.Host) bool { return h.Shared })
}

// SharedStores yields the shared stores.
func (v *View) SharedStores() iter.Seq[*model.Host] {
	return scan[model.Host](v.reader, tabHosts, "shared", "")
}

func hostIfShared(h *model.Host) string {
	if !h.Shared {
		return ""
	}
	return key(h.ID)
}

func (r reader) shared(l model.Location) bool {
	h, err := r.host(l.Server())
	return err == nil && h.Shared
}

// bar keeps a node's lost host away from the shared store. It is called before the node's disks are taken from that host.
func (t *tx) bar(r *model.Reservation, n *model.Node) {
	h, err := t.host(n.Host)
	if err != nil || h.Status == model.HostAlive || h.StoreAddr == "" {
		return
	}
	for _, d := range t.disksOf(r, n) {
		if !t.shared(d.Location()) {
			continue
		}
		if _, is := first[model.Bar](t.reader, tabBars, "id", key(h.StoreAddr)); !is {
			t.emit("", h.ID, event.HostFenced{Host: h.Name, Store: t.locationName(d.Location())})
		}
		t.put(tabBars, &model.Bar{Host: h.ID, Addr: h.StoreAddr, Index: t.index})
		t.touchDisk(d.Location())
	}
}

// unbar admits a host again whose report shows no node that runs elsewhere by now. It also admits a new host at the
// address of one that was forgotten.
func (t *tx) unbar(c HostReport) {
	if t.count(tabBars) == 0 {
		return
	}
	h, _ := t.host(c.Host)
	for _, b := range all(scan[model.Bar](t.reader, tabBars, "id", "")) {
		mine := b.Host == h.ID || b.Addr == h.StoreAddr && t.forgotten(b.Host)
		if !mine || h.Status != model.HostAlive || c.Applied < b.Index || slices.ContainsFunc(c.Objects, func(o model.Object) bool { return t.runsElsewhere(h.ID, o) }) {
			continue
		}
		t.del(tabBars, b)
		t.touchStores()
		t.emit("", h.ID, event.HostUnfenced{Host: h.Name})
	}
}

// runsElsewhere reports whether an object is a node that its host shall not have.
func (t *tx) runsElsewhere(host string, o model.Object) bool {
	if o.Kind != model.KindNode {
		return false
	}
	return o.Outdated || o.State == model.ObjStopping || !t.stillThere(model.DiskUser{Reservation: o.Reservation, Node: o.Node, Host: host, Generation: o.Generation})
}

func (t *tx) touchStores() {
	for _, h := range all(scan[model.Host](t.reader, tabHosts, "shared", "")) {
		t.touch(h.ID)
	}
}

// clients tells a shared store whom to bar, and whom to admit. It says nothing of other addresses.
func (w *work) clients() {
	if self, err := w.host(w.self); err != nil || !self.Shared {
		return
	}
	for b := range scan[model.Bar](w.reader, tabBars, "id", "") {
		w.a.Clients = append(w.a.Clients, model.ClientWork{Addr: b.Addr, Barred: true})
	}
	for h := range scan[model.Host](w.reader, tabHosts, "id", "") {
		if w.uncounted(h.ID) {
			continue
		}
		if _, barred := first[model.Bar](w.reader, tabBars, "id", key(h.StoreAddr)); !barred && h.StoreAddr != "" && h.Status != model.HostForgotten {
			w.a.Clients = append(w.a.Clients, model.ClientWork{Addr: h.StoreAddr})
		}
	}
}

// checkBars checks that a bar names a host.
func (v *View) checkBars() error {
	for b := range scan[model.Bar](v.reader, tabBars, "id", "") {
		if _, err := v.host(b.Host); err != nil && !v.forgotten(b.Host) {
			return fmt.Errorf("address %s is barred for %w", b.Addr, err)
		}
	}
	return nil
}
