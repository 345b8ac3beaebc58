package plan

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// migrationsMax is how many nodes migrate from one host at a time. They share its network, and a
// memory that is copied slowly has changed again before the copy is whole.
const migrationsMax = 2

// DrainOf returns what is on a host, and what a drain does to it.
func (p *Planner) DrainOf(h model.Host, now time.Time) api.Drain {
	drain, _ := p.drainOf(h, now)
	return drain
}

// drainOf is DrainOf. It also returns the disks that cannot move.
func (p *Planner) drainOf(h model.Host, now time.Time) (api.Drain, []fsm.DiskMove) {
	v, inv := p.snapshot()
	start := lazyDrainStart(v, inv, &h, now)
	disks, stuck := disksOn(v, start, &h, now)
	out := api.Drain{Host: h.Name, State: api.DrainNone, Nodes: []api.DrainNode{}, Disks: disks}
	placed, link := placeDrained(v, start, &h, stuck, now), linkRate(v, &h)
	switch {
	case !h.MustBeEmpty():
	case len(out.Disks) > 0:
		out.State, out.Blocked = api.DrainRunning, !slices.ContainsFunc(out.Disks, func(d api.DrainDisks) bool { return d.Moves })
	default:
		out.State = api.DrainDone
	}
	for r, n := range nodesOn(v, h.ID) {
		ref := nodeRef{r.ID, n.Name}
		d := api.DrainNode{Cluster: refOf(r), Node: n.Name, Why: cmp.Or(placed.stays[ref], v.EvictRefused(r, n))}
		if placed.stays[ref] == "" && leavesAfterDisks(v, stuck, r, n) {
			d.Moves, d.Live, d.Why = true, v.MovesLive(n), "its disks move first"
		} else if d.Moves = d.Why == "" && (!h.MustBeEmpty() || n.Evict); d.Moves {
			d.Why = n.Message
			d.Seconds = bootSeconds(r)
			if d.Live = v.MovesLive(n); d.Live {
				d.Seconds = int(1 + n.Guest()[calendar.Memory]/memoryRate(&h, n, link))
			} else if d.Why == "" {
				d.Why = v.WhyNotLive(n)
			}
			if n.Destination() != "" {
				d.Why = v.MigrationProgress(r, n)
			}
		} else if d.Why == "" {
			d.Why = "no other host had room for it, or it came later"
		}
		if d.Moves && placed.restarts[ref] {
			d.Live, d.Seconds, d.Why = false, bootSeconds(r), fittingHostsFull
		}
		if swap := placed.swaps[ref]; d.Moves && swap != "" {
			d.Why = strings.TrimPrefix(d.Why+"; "+swap, "; ")
		}
		switch {
		case !d.Moves:
			out.Stay++
		case h.MustBeEmpty():
			out.State, out.Blocked = api.DrainRunning, false
		}
		out.Nodes = append(out.Nodes, d)
	}
	return out, stuck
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

// drainOutcome is what placement makes of the nodes of a drained host.
type drainOutcome struct {
	stays    map[nodeRef]string // why a node finds no room
	restarts map[nodeRef]bool   // it finds room only by a restart
	swaps    map[nodeRef]string // names a booking that takes the room which the node leaves
}

// placeDrained places the nodes of a host elsewhere, as a drain would. If the host is drained already, it places those
// that have stayed, or wait for their disks.
func placeDrained(v *fsm.View, start func() drainStart, h *model.Host, stuck []fsm.DiskMove, now time.Time) drainOutcome {
	out := drainOutcome{map[nodeRef]string{}, map[nodeRef]bool{}, map[nodeRef]string{}}
	moves := movesOfDrain(v, h, stuck, now)
	if len(moves) == 0 {
		return out
	}
	inv, way := start().before.Clone(), start().way.clone()
	held := map[string][]calendar.Booking{} // by reservation, after its moves so far
	for _, m := range moves {
		if held[m.r.ID] == nil {
			held[m.r.ID] = withoutIdentifiers(heldWithoutExtras(v, m.r.ID)) // a move needs none, and their timeline is long
		}
		inv.Remove(held[m.r.ID]...)
		m.way, m.inv = way, forOwner(v, inv, m.r.ID).Clone()
		way.relocations().book(m.inv)
		if booked, _ := m.place(); booked != nil { // after an error, such as a slot that is over, nothing moves
			held[m.r.ID] = booked
			for _, name := range m.nodes {
				m.node(name).Sit(model.Seat{Host: m.to[name].Host, Storage: m.to[name].Storage})
			}
		}
		inv.Add(held[m.r.ID]...)
		out.add(m)
	}
	return out
}

// movesOfDrain returns the nodes for placeDrained, cluster by cluster. Those that wait for their disks come last. The
// moves of one cluster share a copy of its record.
func movesOfDrain(v *fsm.View, h *model.Host, stuck []fsm.DiskMove, now time.Time) []*moving {
	var lists [2 * claimsOnRoom][]*moving
	copies := map[string]*model.Reservation{}
	for r, n := range nodesOn(v, h.ID) {
		turn := 2 * claimOnRoom(h, r, n)
		switch refused := v.EvictRefused(r, n) != ""; {
		case h.MustBeEmpty() && n.Evict:
			continue
		case leavesAfterDisks(v, stuck, r, n):
			turn++
		case refused:
			continue
		}
		if copies[r.ID] == nil {
			copies[r.ID] = new(*r)
			copies[r.ID].Nodes = slices.Clone(r.Nodes)
		}
		list := &lists[turn]
		if len(*list) == 0 || (*list)[len(*list)-1].r.ID != r.ID {
			m := newMoving(v, copies[r.ID], now)
			m.dryRun, m.sees = true, seesAll
			*list = append(*list, m)
		}
		(*list)[len(*list)-1].add(n)
	}
	return slices.Concat(lists[:]...)
}

// When a reboot restarts the nodes that find no room, they get room in this order.
const (
	frontendsClaim = iota
	workersClaim
	announcedClaim // their owners expect a restart
	claimsOnRoom
)

// claimOnRoom returns a node's place in that order. In other drains all nodes are alike.
func claimOnRoom(h *model.Host, r *model.Reservation, n *model.Node) int {
	switch {
	case !h.DrainsOnlyForReboot() || !h.Reboot.Announces || h.Reboot.Deadline.IsZero():
		return workersClaim
	case h.Reboot.MayStop(r.NameOf(n)):
		return announcedClaim
	case n.Role == api.RoleFrontend:
		return frontendsClaim
	}
	return workersClaim
}

func (o *drainOutcome) add(m *moving) {
	for node, why := range m.stays {
		o.stays[nodeRef{m.r.ID, node}] = why
	}
	for _, node := range m.restarts {
		o.restarts[nodeRef{m.r.ID, node}] = true
	}
	for node, r := range m.swaps {
		o.swaps[nodeRef{m.r.ID, node}] = "the booking " + refOf(r) + " takes its place, and needs this host back by " + minuteText(r.Provision, Zone(r.Zone))
	}
}

// seesAll is for texts that only operators read.
func seesAll(string) bool { return true }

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

// nodesOn yields the nodes of running clusters that are on a host. Neither must be changed.
func nodesOn(v *fsm.View, host string) iter.Seq2[*model.Reservation, *model.Node] {
	return func(yield func(*model.Reservation, *model.Node) bool) {
		for r := range v.EachReservationOn(host) {
			if !r.Running() {
				continue
			}
			for i := range r.Nodes {
				if r.Nodes[i].Host == host && !yield(r, &r.Nodes[i]) {
					return
				}
			}
		}
	}
}
