package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostDrain has the nodes of a host move to other hosts, with the disks that they have. Each goes
// through these stages:
//
//	Evict      a worker gets no more jobs, as one that leaves; a frontend waits for its workers
//	Power.Off  it is powered off
//	moved      the leader gives it another host (NodesMove), and it starts there
//
// The leader moves the host's disks away (DiskMove). A node whose disk is on its own host leaves after that.
// A node that can migrate waits for nobody and is not powered off: see node_migration.go.
// If no host has room, it starts again where it was. The drain belongs to its owner's cordon, which stays when the drain
// is cancelled. Asked again, the command drains what has come since.
type HostDrain struct {
	Host   string
	Off    bool // the drain is cancelled
	Reason string
	By     string
	// Maintenance is the id of the maintenance or reboot whose drain is meant, and that must still be planned.
	// Empty: the operator's.
	Maintenance string `json:",omitempty"`
	// Rate bounds the bytes a second of each disk that the leader moves away; 0 does not.
	Rate int64 `json:",omitzero"`
	// Staying are nodes that are left alone, because the leader sees no room for them.
	Staying []model.NodeName `json:",omitempty"`
}

var _ = register[HostDrain](TypeHostDrain)

func (c HostDrain) apply(t *tx) error {
	old, err := t.member(c.Host)
	if err != nil {
		return err
	}
	if err := checkReason(c.Reason, c.Off); err != nil {
		return err
	}
	if c.Maintenance != "" && !slices.ContainsFunc(old.Maintenance, func(m model.Maintenance) bool { return m.ID == c.Maintenance }) {
		return errNoMaintenance(old, c.Maintenance)
	}
	h := *old
	if c.Off {
		return t.cancelDrain(&h, c)
	}
	if t.inShutdown() {
		return fmt.Errorf("drain host %s: %w", h.Name, ErrShutdown)
	}
	if c.Rate < 0 {
		return invalid("a rate of %d bytes a second", c.Rate)
	}
	if err := t.beginDrain(&h, c); err != nil {
		return err
	}
	for _, id := range t.ownersOn(h.ID) {
		if r, err := t.reservation(id); err == nil && r.Running() {
			t.evict(clone(r), &h, c.Reason)
		}
	}
	t.hostMoved(h.ID)
	return nil
}

func (t *tx) beginDrain(h *model.Host, c HostDrain) error {
	if t.has(cordonOwners) {
		cordon, _, err := t.cordonFor(h, c.Maintenance)
		if err != nil {
			return err
		}
		cordon.Reason, cordon.By, cordon.Drains, cordon.Rate = c.Reason, clip(c.By), true, c.Rate
		setCordon(h, cordon)
		h.SetStaying(c.Staying)
	} else {
		t.beginSingleDrain(h, c)
	}
	t.put(tabHosts, h)
	t.retryDrainMoves(h.ID)
	typed, during := splitReason(h, c.Reason)
	t.emit("", h.ID, event.HostDrainStarted{Host: h.Name, By: actorOf(c.By), Reason: typed, Maintenance: during})
	return nil
}

// cancelDrain ends the drain of one owner, whose cordon stays.
func (t *tx) cancelDrain(h *model.Host, c HostDrain) error {
	if !t.has(cordonOwners) {
		return t.cancelSingleDrain(h, c)
	}
	cordon, _ := h.CordonOf(c.Maintenance)
	if !cordon.Drains {
		return nil
	}
	if err := checkNotRebooting(h); err != nil && cordon.Owner == api.CordonByReboot {
		return err
	}
	cordon.Drains, cordon.Rate = false, 0
	t.changeCordons(h, func() { h.SetCordon(cordon) })
	t.tellDrainCancelled(h, c.By)
	return nil
}

func (t *tx) tellDrainCancelled(h *model.Host, who string) {
	typed, during := splitReason(h, h.Drain().Reason)
	t.emit("", h.ID, event.HostDrainCancelled{Host: h.Name, By: actorOf(who), Continues: h.MustBeEmpty(), Remaining: typed, Maintenance: during})
}

// endDrain lets the nodes that are still on a host stay there.
func (t *tx) endDrain(h *model.Host) {
	t.endDrainMoves(h.ID)
	for _, id := range t.ownersOn(h.ID) {
		old, err := t.reservation(id)
		if err != nil || !slices.ContainsFunc(old.Nodes, func(n model.Node) bool { return n.Evict && n.Host == h.ID }) {
			continue
		}
		r := clone(old)
		for i := range r.Nodes {
			if r.Nodes[i].Host == h.ID {
				t.remain(&r.Nodes[i], "its host is drained no more")
			}
		}
		t.touchAll(r.ID)
		t.save(r)
		t.settle(r.ID)
	}
}
