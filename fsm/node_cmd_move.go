package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// NodesMove has nodes of a cluster that runs start on other hosts, with the disks that they have:
// all that are named, or none. Their old hosts are lost, or the nodes are stopped (MoveRefused).
// A node that awaits a destination begins to migrate instead: see node_migration.go.
//
// A node gets a new generation. So its new host runs it only after the storage host has reported
// that it serves the disk to that generation, and thus has cut off the old host.
type NodesMove struct {
	Reservation string
	Modified    uint64 // the record's, that the leader planned on
	Moves       []NodeMove
	// Stays says of nodes on lost hosts why they cannot move now.
	Stays []NodeStay
	Why   string // in the event of the move
	// Restarts says of nodes that await a destination why they are drained and restarted instead.
	Restarts []NodeStay `json:",omitempty"`
	// GiveWay moves the promises that are in the way of Moves; see reservation_give_way.go.
	GiveWay []Move `json:",omitempty"`
	// CrossesMaintenance says that the nodes may go to hosts whose maintenances are still to come.
	CrossesMaintenance bool `json:",omitzero"`
	// Abandons names the workers among Moves that give up a disk on a silent store; see AbandonRefused.
	Abandons []string `json:",omitempty"`
}

// NodeMove is the new host of a node, with the credentials that it gets for the node's disk. Storage and
// Volume are for a worker that gets a new disk (DiskLost, LocalDisk, Abandons). Then the host may be the old one.
type NodeMove struct {
	Node, Host, User, Secret string
	Storage                  string `json:",omitempty"`
	Volume                   string `json:",omitempty"`
}

// NodeStay says why a node waits for its host. An empty text takes back an earlier one.
type NodeStay struct{ Node, Why string }

var _ = register[NodesMove](TypeNodesMove)

func (c NodesMove) apply(t *tx) error {
	r, err := t.unchanged(c.Reservation, c.Modified)
	if err != nil {
		return err
	}
	if !r.Running() {
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	have := make(map[string]*model.Node, len(r.Nodes))
	for i := range r.Nodes {
		have[r.Nodes[i].Name] = &r.Nodes[i]
	}
	named := func(name string) (*model.Node, error) {
		n := have[name]
		if n == nil {
			return nil, invalid("node %q is not of reservation %s, or is named twice", name, r.ID)
		}
		delete(have, name)
		return n, nil
	}
	if len(c.Moves)+len(c.Stays)+len(c.Restarts) == 0 {
		return invalid("no node of reservation %s is named", r.ID)
	}
	if err := c.checkAbandoned(t, r); err != nil {
		return err
	}
	t.touchAll(r.ID) // also the hosts that lose a node
	way, err := t.beginGivingWay(c.GiveWay)
	if err != nil {
		return err
	}
	for _, m := range c.Moves {
		n, err := named(m.Node)
		if err != nil {
			return err
		}
		way.left = append(way.left, n.Host)
		if err := c.move(t, r, n, m); err != nil {
			return err
		}
		way.cedeSource(n)
	}
	for _, s := range c.Stays {
		n, err := named(s.Node)
		if err != nil {
			return err
		}
		if n.SetStays(clip(s.Why)); s.Why != "" {
			t.remain(n, s.Why)
		}
	}
	for _, s := range c.Restarts {
		n, err := named(s.Node)
		if err != nil {
			return err
		}
		if err := t.forgoMigration(r, n, s.Why); err != nil {
			return err
		}
	}
	if len(c.Moves) > 0 {
		if err := c.rebook(t, r); err != nil {
			return err
		}
		t.touchAll(r.ID)
	}
	if err := t.finishGivingWay(way); err != nil {
		return err
	}
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}

func (c NodesMove) move(t *tx, r *model.Reservation, n *model.Node, m NodeMove) error {
	if slices.Contains(c.Abandons, n.Name) {
		return t.replaceDisk(r, n, m, true)
	}
	return t.moveNode(r, n, m, event.MoveReason{Cause: event.MovePlanned, Detail: api.Stored(c.Why)})
}

// rebook books the cluster on its new hosts. Its owner is told of each maintenance that it crosses there.
func (c NodesMove) rebook(t *tx, r *model.Reservation) error {
	var crossed []*Booking
	for _, move := range c.Moves {
		h, err := t.host(move.Host)
		if err != nil || !c.CrossesMaintenance {
			continue
		}
		for _, m := range h.MaintenancesAfter(t.now) {
			held := t.unbookAll(m.Owner())
			if crossed = append(crossed, held...); len(held) > 0 && m.Meets(r) {
				t.emit(r.ID, h.ID, event.NodeMeetsMaintenance{Cluster: r.Name, Host: h.Name, Start: m.Start, End: m.End, Reason: m.Reason})
			}
		}
	}
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return err
	}
	for _, b := range crossed {
		t.book(b)
	}
	return nil
}

// moveNode gives a node its new host. Data volumes follow their frontend when the reservation is
// settled: see attach.
func (t *tx) moveNode(r *model.Reservation, n *model.Node, m NodeMove, why event.MoveReason) error {
	if m.Storage != "" || n.LocalDisk {
		return t.replaceDisk(r, n, m, false)
	}
	if no := t.MoveRefused(r, n, t.now); no != "" {
		return fmt.Errorf("%s: %w", no, ErrState)
	}
	if err := t.checkDestination(n, m); err != nil {
		return err
	}
	if t.AwaitsDestination(n) {
		return t.beginMigration(r, n, m, why)
	}
	t.handOver(r, n, m, why)
	return nil
}

// checkDestination returns an error if a node cannot go to a host with the disk that it has.
func (t *tx) checkDestination(n *model.Node, m NodeMove) error {
	if err := t.checkHost(m.Host, n.Class()); err != nil {
		return fmt.Errorf("node %s: %w", n.Name, err)
	}
	_, ok := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume))
	if !ok || m.Host == n.Host || !validCHAP(m.User, m.Secret) {
		return invalid("node %s on host %q with volume %q: new host %q, user %q, secret of %d characters: want another host, a user, and 12-64 characters",
			n.Name, n.Host, n.Volume, m.Host, m.User, len(m.Secret))
	}
	return nil
}

func (t *tx) beginMigration(r *model.Reservation, n *model.Node, m NodeMove, why event.MoveReason) error {
	if no := t.MigrationRefused(n, m.Host); no != "" {
		return fmt.Errorf("node %s cannot migrate: %s: %w", n.Name, no, ErrState)
	}
	n.BeginMigration(m.Host, m.User, m.Secret, t.index)
	t.emit(r.ID, m.Host, event.NodeMigrates{Cluster: r.Name, Node: n.Name, From: t.hostName(n.Host), To: t.hostName(m.Host), Reason: why})
	return nil
}

// handOver gives a node and its disk to another host, under the next generation.
func (t *tx) handOver(r *model.Reservation, n *model.Node, m NodeMove, why event.MoveReason) {
	old := n.Host
	t.bar(r, n)
	if !t.alive(old) {
		n.NoteFailover(t.now)
		r.Vacate(old, t.index)
	}
	n.MoveTo(m.Host, t.now)
	if vol, ok := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume)); ok {
		row := *vol
		row.Disk = vol.HandedTo(n.Generation, m.User, m.Secret)
		t.put(tabVolumes, &row)
	}
	t.emit(r.ID, m.Host, event.NodeMoved{Cluster: r.Name, Node: n.Name, From: t.hostName(old), To: t.hostName(m.Host), Reason: why})
}

// MoveRefused says why a node cannot start on another host in its present state, wherever there is
// room. It is empty if it can.
func (r reader) MoveRefused(res *model.Reservation, n *model.Node, now time.Time) string {
	h, err := r.host(n.Host)
	switch {
	case err != nil:
		return err.Error()
	case !n.Admits(model.OpFailover):
		return busyWith(res, n, n.RefusedBy(model.OpFailover))
	case h.Status == model.HostAlive && r.LacksDevice(res, n): // it does not run, and the next generation fences it
	case n.Location().On(n.Host) && !n.LocalDisk:
		return "its disk is on host " + h.Name
	case h.Status != model.HostAlive && h.Away.After(now):
		return "vcnd was stopped on host " + h.Name + ", where the node goes on until " + h.Away.Format(time.TimeOnly) + " UTC"
	case h.Status == model.HostAlive && !(n.Power.Off && n.State == model.NodeStopped) && !r.AwaitsDestination(n):
		// What a living host last said may be out of date, unless the node shall be off.
		return n.Name + " may run on host " + h.Name + ": stop it first"
	}
	if n.Role == api.RoleFrontend {
		for _, m := range res.Mounts() {
			if d, ok := r.dataVolume(res.Project, m.Name); ok && d.Location().On(n.Host) && d.Loss == nil {
				return "data volume " + d.Name + " is on host " + h.Name
			}
		}
	}
	return ""
}
