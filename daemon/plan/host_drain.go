package plan

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

const (
	// migrationsMax is how many nodes migrate from one host at a time. They share its network, and a
	// memory that is copied slowly has changed again before the copy is whole.
	migrationsMax = 2
	// copyBytesPerSecond is for estimates: a network of 1 Gbit/s.
	copyBytesPerSecond = 110 << 20
)

// DrainOf returns what is on a host, and what a drain does to it.
func (p *Planner) DrainOf(h model.Host, now time.Time) api.Drain {
	v, inv := p.snapshot()
	disks, stuck := disksOn(v, inv, &h, now)
	out := api.Drain{Host: h.Name, State: api.DrainNone, Nodes: []api.DrainNode{}, Disks: disks}
	var stays map[nodeRef]string
	var restarts map[nodeRef]bool
	if !h.MustBeEmpty() {
		stays, restarts = p.withoutRoom(h.ID, stuck, now)
	}
	switch {
	case !h.MustBeEmpty():
	case len(out.Disks) > 0:
		out.State, out.Blocked = api.DrainRunning, !slices.ContainsFunc(out.Disks, func(d api.DrainDisks) bool { return d.Moves })
	default:
		out.State = api.DrainDone
	}
	for r, n := range nodesOn(v, h.ID) {
		d := api.DrainNode{Cluster: refOf(r), Node: n.Name, Why: cmp.Or(stays[nodeRef{r.ID, n.Name}], v.EvictRefused(r, n))}
		if stays[nodeRef{r.ID, n.Name}] == "" && leavesAfterDisks(v, stuck, r, n) {
			d.Moves, d.Live, d.Why = true, v.MovesLive(n), "its disks move first"
		} else if d.Moves = d.Why == "" && (!h.MustBeEmpty() || n.Evict); d.Moves {
			d.Why = n.Message
			d.Seconds = bootSeconds(r)
			if d.Live = v.MovesLive(n); d.Live {
				d.Seconds = int(1 + n.Guest()[calendar.Memory]/copyBytesPerSecond)
			} else if d.Why == "" {
				d.Why = v.WhyNotLive(n)
			}
			if n.Destination() != "" {
				d.Why = v.MigrationProgress(r, n)
			}
		} else if d.Why == "" {
			d.Why = "no other host had room for it, or it came later"
		}
		if restarts[nodeRef{r.ID, n.Name}] {
			d.Live, d.Seconds, d.Why = false, bootSeconds(r), fittingHostsFull
		}
		switch {
		case !d.Moves:
			out.Stay++
		case h.MustBeEmpty():
			out.State, out.Blocked = api.DrainRunning, false
		}
		out.Nodes = append(out.Nodes, d)
	}
	return out
}

// leavesAfterDisks reports whether a node can leave its host once the disks there have moved.
func leavesAfterDisks(v *fsm.View, stuck []fsm.DiskMove, r *model.Reservation, n *model.Node) bool {
	return v.EvictRefused(r, n) != "" && v.EvictRefusedAfterDisks(n) == "" && disksLeave(v, stuck, r, n)
}

// disksLeave reports whether a node's own disk, and the data volumes of a frontend, are not among the stuck ones.
func disksLeave(v *fsm.View, stuck []fsm.DiskMove, r *model.Reservation, n *model.Node) bool {
	return !slices.ContainsFunc(stuck, func(move fsm.DiskMove) bool {
		d, isData := v.DataVolume(move.Volume)
		if !isData {
			return move.Reservation == r.ID && move.Node == n.Name
		}
		named := slices.ContainsFunc(r.Mounts(), func(m api.VolumeMount) bool { return m.Name == d.Name })
		return n.Role == api.RoleFrontend && d.Project == r.Project && named
	})
}

// nodeRef names a node of a reservation.
type nodeRef struct{ reservation, node string }

// withoutRoom places the nodes of a host elsewhere, as a drain would. It returns why each node that finds no room stays,
// and the nodes that find room only by a restart.
func (p *Planner) withoutRoom(host string, stuck []fsm.DiskMove, now time.Time) (stays map[nodeRef]string, restarts map[nodeRef]bool) {
	v, inv := p.snapshot()
	meta, _ := v.Meta()
	hosts := append(placeHosts(v), poolHost(meta.Pools))
	for i := range hosts {
		if hosts[i].ID == host {
			hosts[i].Unusable = "drained"
		}
	}
	inv.SetHosts(hosts)
	var moves []*moving
	for r, n := range nodesOn(v, host) {
		if len(moves) == 0 || moves[len(moves)-1].r.ID != r.ID {
			moves = append(moves, &moving{r: r, now: now, dryRun: true, stays: map[string]string{}})
		}
		if m := moves[len(moves)-1]; v.EvictRefused(r, n) == "" || leavesAfterDisks(v, stuck, r, n) {
			m.nodes = append(m.nodes, n.Name)
		}
	}
	stays, restarts = map[nodeRef]string{}, map[nodeRef]bool{}
	for _, m := range moves {
		held := v.BookingsOf(m.r.ID)
		inv.Remove(held...)
		m.site = site{v: v, inv: forOwner(v, inv, m.r.ID)}
		if booked, _ := m.place(); booked != nil { // after an error, such as a slot that is over, nothing moves
			held = booked
		}
		inv.Add(held...)
		for node, why := range m.stays {
			stays[nodeRef{m.r.ID, node}] = why
		}
		for _, node := range m.restarts {
			restarts[nodeRef{m.r.ID, node}] = true
		}
	}
	return stays, restarts
}

// bootSeconds returns how long the nodes of a cluster took from their start until all were ready; 0 if
// that is not known.
func bootSeconds(r *model.Reservation) int {
	var from, to time.Time
	for _, p := range r.Phases {
		if p.Name == "boot" {
			from = p.Start
		}
		if p.Name == "ready" && p.End != nil {
			to = *p.End
		}
	}
	if from.IsZero() || to.Before(from) {
		return 0
	}
	return int(to.Sub(from).Round(time.Second) / time.Second)
}

// Evicted lists the clusters with nodes that wait for another host, because theirs is drained. These nodes
// are off, or it is their turn to migrate.
func Evicted(v *fsm.View) []Lost {
	var out []Lost
	for _, h := range v.Hosts() {
		if !h.MustBeEmpty() {
			continue
		}
		turns := migrationsMax
		for _, n := range nodesOn(v, h.ID) {
			if n.Destination() != "" {
				turns--
			}
		}
		for r, n := range nodesOn(v, h.ID) {
			if turns > 0 && v.AwaitsDestination(n) {
				turns--
			} else if !n.Evict || n.State != model.NodeStopped {
				continue
			}
			if len(out) == 0 || out[len(out)-1].ID != r.ID {
				out = append(out, Lost{ID: r.ID})
			}
			last := &out[len(out)-1]
			last.Nodes = append(last.Nodes, n.Name)
		}
	}
	return out
}

// nodesOn yields the nodes of running clusters that are on a host.
func nodesOn(v *fsm.View, host string) iter.Seq2[*model.Reservation, *model.Node] {
	return func(yield func(*model.Reservation, *model.Node) bool) {
		for _, id := range v.OwnersOn(host) {
			r, ok := v.Reservation(id)
			if !ok || !r.Running() {
				continue
			}
			for i := range r.Nodes {
				if r.Nodes[i].Host == host && !yield(&r, &r.Nodes[i]) {
					return
				}
			}
		}
	}
}
