package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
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
// If no host has room, it starts again where it was. The host is cordoned, and stays so when the drain
// is cancelled. Asked again, the command drains what has come since.
type HostDrain struct {
	Host   string
	Off    bool // the drain is cancelled
	Reason string
	By     string
	// Maintenance is the id of the maintenance that the drain is for, if any. The drain is refused if that
	// was cancelled meanwhile.
	Maintenance string `json:",omitempty"`
	// Rate bounds the bytes a second of each disk that the leader moves away; 0 does not.
	Rate int64 `json:",omitzero"`
}

var _ = register[HostDrain](TypeHostDrain, "HostDrain")

// Type is the command's number.
func (HostDrain) Type() Type { return TypeHostDrain }

func (c HostDrain) apply(t *tx) error {
	old, err := t.member(c.Host)
	if err != nil {
		return err
	}
	if err := checkReason(c.Reason, c.Off); err != nil {
		return err
	}
	if c.Maintenance != "" && !slices.ContainsFunc(old.Maintenance, func(m model.Maintenance) bool { return m.ID == c.Maintenance }) {
		return fmt.Errorf("host %s has no maintenance %s any more: %w", old.Name, c.Maintenance, ErrChanged)
	}
	h := *old
	if c.Off {
		if old.Drained.IsZero() {
			return nil
		}
		t.endDrain(&h)
		t.put(tabHosts, &h)
		t.event("", h.ID, "host.drain.cancelled", "host %s: %s", h.Name, by("its drain is cancelled", c.By))
		return nil
	}
	if c.Rate < 0 {
		return invalid("a rate of %d bytes a second", c.Rate)
	}
	t.beginDrain(&h, c)
	for _, id := range t.ownersOn(h.ID) {
		if r, err := t.reservation(id); err == nil && r.Running() {
			t.evict(clone(r), &h, c.Reason)
		}
	}
	t.hostMoved(h.ID)
	return nil
}

func (t *tx) beginDrain(h *model.Host, c HostDrain) {
	if h.Cordoned == "" {
		h.Cordoned, h.CordonedBy, h.CordonedAt = c.Reason, clip(c.By), t.now
	}
	h.Drained, h.DrainRate = t.now, c.Rate
	t.put(tabHosts, h)
	t.retryDrainMoves(h.ID)
	what := "is being drained"
	if t.rules < formatThirdRelease {
		what = "is drained"
	}
	t.event("", h.ID, "host.drain", "host %s %s: %s", h.Name, by(what, c.By), c.Reason)
}

// evict marks the nodes of a cluster that are to leave a host, and tells its owner and its users.
func (t *tx) evict(r *model.Reservation, h *model.Host, reason string) {
	var live, restart, renew []string
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Host != h.ID || n.Evict || t.evictRefused(r, n) != "" {
			continue
		}
		n.Evict, n.LeaveIndex = true, t.index
		switch {
		case t.movesLive(n):
			live = append(live, n.Name)
		case n.LocalDisk:
			renew = append(renew, n.Name)
		default:
			restart = append(restart, n.Name)
		}
	}
	var texts []string
	if len(live) > 0 {
		texts = append(texts, "these nodes move to other hosts while they run, nothing in them ends: "+t.nodeList(live))
	}
	if len(restart) > 0 {
		texts = append(texts, "these nodes restart on other hosts, workers when no job runs on them: "+t.nodeList(restart))
	}
	if len(renew) > 0 {
		texts = append(texts, "these workers lose their local disks, and start on other hosts when no job runs on them: "+t.nodeList(renew))
	}
	if len(texts) == 0 {
		return
	}
	text := r.Name + ": " + strings.Join(texts, "; ") + " (" + reason + ")"
	t.event(r.ID, h.ID, "reservation.maintenance", "%s", text)
	t.notice(r, text)
	t.touchAll(r.ID)
	t.save(r)
	t.settle(r.ID)
}

// EvictRefused says why a node cannot leave its host for another one. It is empty if it can.
func (v *View) EvictRefused(r *model.Reservation, n *model.Node) string { return v.evictRefused(r, n) }

func (r reader) evictRefused(res *model.Reservation, n *model.Node) string {
	if why := r.diskHere(res, n); why != "" {
		return why
	}
	return r.EvictRefusedAfterDisks(n)
}

// diskHere names a disk of a node that is on the node's host, and has to leave before it.
func (r reader) diskHere(res *model.Reservation, n *model.Node) string {
	if n.Location().On(n.Host) && !n.LocalDisk {
		return "its disk is here"
	}
	if n.Role == api.RoleFrontend {
		for _, m := range res.Mounts() {
			if d, ok := r.dataVolume(res.Project, m.Name); ok && d.Location().On(n.Host) {
				return "its data volume " + d.Name + " is here"
			}
		}
	}
	return ""
}

// EvictRefusedAfterDisks is EvictRefused for the time when the node's disks have left its host.
func (r reader) EvictRefusedAfterDisks(n *model.Node) string {
	switch {
	case n.Leaving:
		return "it is leaving its cluster"
	case n.Renews():
		return "it is getting a new disk"
	case n.Power.Off && !n.Evict:
		return "it is stopped"
	}
	if !n.Evict && !r.elsewhere(n) {
		return "no other host in service can carry it"
	}
	return ""
}

// endDrain lets the nodes that are still on a host stay there.
func (t *tx) endDrain(h *model.Host) {
	h.Drained, h.DrainRate = time.Time{}, 0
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

// remain ends the eviction of a node. It starts again if it was off for that.
func (t *tx) remain(n *model.Node, why string) {
	if !n.Evict {
		return
	}
	n.Evict, n.Cold = false, false
	if n.Power.LeavesHost() {
		n.Power = model.Power{Restarts: n.Power.Restarts + 1, Last: clip("started again: " + why), Index: t.index}
	}
	n.LeaveIndex = 0
}

// evicting powers nodes off that may leave their hosts now.
func (e *edit) evicting() {
	if e.r.State == api.StateProvisioning {
		return
	}
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		if !n.Evict || n.Power.Off || n.Leaving || n.Joining || n.Renews() || n.State == model.NodeLost || e.t.movesLive(n) {
			continue
		}
		why := ""
		if i > 0 {
			why = e.drained(n)
		} else if !slices.ContainsFunc(e.r.Nodes[1:], func(o model.Node) bool { return o.Evict }) {
			why = "no worker waits for it"
		}
		if why == "" {
			continue
		}
		n.Power = model.Power{Off: true, Restarts: n.Power.Restarts, Last: model.Evicted, Index: e.t.index}
		e.dirty = true
		e.t.touch(n.Host)
		e.t.event(e.r.ID, n.Host, "node.stop", "%s: %s is %s: %s", e.r.Name, n.Name, model.Evicted, why)
		e.node(i, e.t.nodeState)
	}
}
