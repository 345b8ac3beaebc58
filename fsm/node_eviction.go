package fsm

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// evict has the nodes of a cluster leave a host.
func (t *tx) evict(r *model.Reservation, h *model.Host, reason string) {
	if t.markEvicted(r, nil, h, reason) {
		t.save(r)
		t.settle(r.ID)
	}
}

// evictLate has a node leave a drained host after an operation that has refused or replaced its eviction.
func (t *tx) evictLate(r *model.Reservation, n *model.Node) {
	h, err := t.host(n.Host)
	drained := err == nil && h.MustBeEmpty()
	if drained && r.Running() && t.has(lateEviction) {
		t.markEvicted(r, n, h, h.Drain().Reason)
	}
}

// markEvicted marks the nodes that can leave a host, or only one, and tells owner and users. It returns false if none can.
func (t *tx) markEvicted(r *model.Reservation, only *model.Node, h *model.Host, reason string) bool {
	var liveOrStay, live, restart, renew []string
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if only != nil && n != only || n.Host != h.ID || n.Evict || t.EvictRefused(r, n) != "" || h.LeavesAlone(r.NameOf(n)) {
			continue
		}
		n.BeginEviction(t.index)
		switch {
		case !h.MayRestart(r.NameOf(n)):
			liveOrStay = append(liveOrStay, n.Name)
		case t.MovesLive(n):
			live = append(live, n.Name)
		case n.LocalDisk:
			renew = append(renew, n.Name)
		default:
			restart = append(restart, n.Name)
		}
	}
	var texts []string
	if len(liveOrStay) > 0 {
		texts = append(texts, "these nodes move to other hosts while they run, if they can, and none restarts without further notice: "+nodeList(liveOrStay))
	}
	if len(live) > 0 {
		texts = append(texts, t.migrationText()+nodeList(live))
	}
	if len(restart) > 0 {
		texts = append(texts, "these nodes restart on other hosts, workers when no job runs on them: "+nodeList(restart))
	}
	if len(renew) > 0 {
		texts = append(texts, "these workers lose their local disks, and start on other hosts when no job runs on them: "+nodeList(renew))
	}
	if len(texts) == 0 {
		return false
	}
	typed, during := splitReason(h, reason)
	t.emit(r.ID, h.ID, event.NodesEvicted{
		Cluster: r.Name, Host: h.Name, Reason: typed, Maintenance: during,
		LiveOrStay: nodeSet(liveOrStay), Live: nodeSet(live), Restart: nodeSet(restart), Reinstall: nodeSet(renew),
	})
	t.notice(r, r.Name+": "+strings.Join(texts, "; ")+" ("+reason+")")
	t.touchAll(r.ID)
	return true
}

func (t *tx) migrationText() string {
	if !t.has(evictionCaveats) {
		return "these nodes move to other hosts while they run, nothing in them ends: "
	}
	return "these nodes move to other hosts while they run, if there is room. If that fails they restart, workers when no job runs on them: "
}

// EvictRefused says why a node cannot leave its host for another one. It is empty if it can.
func (r reader) EvictRefused(res *model.Reservation, n *model.Node) string {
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
	if by := n.RefusedBy(model.OpEvict); by != model.OpNone && (by != model.OpStop || !n.Evict) { // a later stop overlaps
		return "it is " + doing(by, "its cluster")
	}
	if !n.Evict && !r.elsewhere(n) {
		return "no other host in service can carry it"
	}
	return ""
}

// remain ends the eviction of a node. It starts again if it was off for that.
func (t *tx) remain(n *model.Node, why string) {
	n.CancelEviction(clip("started again: "+why), t.index)
}

// advanceEvictions powers nodes off that may leave their hosts now.
func (e *edit) advanceEvictions() {
	if e.r.State == api.StateProvisioning {
		return
	}
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		if !n.Evict || n.Power.Off || !n.Admits(model.OpEvict) || e.t.MovesLive(n) || !e.t.mayRestart(e.r, n) {
			continue
		}
		var why event.StopReason
		if i > 0 {
			why = e.drained(n)
		} else if !slices.ContainsFunc(e.r.Nodes[1:], e.t.holdsUpFrontend) {
			why.Cause = event.StopWorkersDone
		}
		switch {
		case why.IsZero():
		case e.t.stopsForReboot(e.r, n):
			e.change(n).ShutDownForReboot(e.t.index)
			e.tellShutDown(i, event.NodeStopsForHost{Cluster: e.r.Name, Node: n.Name, Reboot: true, Reason: why})
		default:
			e.shutDown(i, model.OffEvicted, event.NodeStopsForHost{Cluster: e.r.Name, Node: n.Name, Reason: why})
		}
	}
}

// mayRestart reports whether the drain of a node's host may power it off.
func (r reader) mayRestart(res *model.Reservation, n *model.Node) bool {
	h, err := r.host(n.Host)
	return err != nil || h.MayRestart(res.NameOf(n))
}

// stopsForReboot reports whether an evicted node restarts as the reboot of its host has announced.
func (r reader) stopsForReboot(res *model.Reservation, n *model.Node) bool {
	h, err := r.host(n.Host)
	return err == nil && h.DrainsOnlyForReboot() && slices.Contains(h.Reboot.Announced, res.NameOf(n))
}

// holdsUpFrontend reports whether a worker has yet to leave its host, or to stop for that host's reboot.
func (t *tx) holdsUpFrontend(worker model.Node) bool {
	if !worker.Evict {
		return false
	}
	h, err := t.host(worker.Host)
	return err != nil || !h.KeepsOff(&worker) || worker.State != model.NodeStopped
}
