package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Elsewhere asks for other hosts for nodes of a cluster that runs. Their disks stay where they are, and
// local disks are replaced. Nodes that cannot move are told why, in the same command.
type Elsewhere struct {
	ID    string   // of the reservation
	Nodes []string // those that move, most urgent first
	Why   string   // for the event
	// Unasked says that nobody asked for it: the leader does it because hosts are lost. Then nodes stay
	// where they are if too many hosts vanished together, or if a node has left several already. At most
	// Most nodes move, if that is not zero; the others are for the next time.
	Unasked bool
	Most    int
}

func (a *Elsewhere) propose(r *round) (*Proposal, error) {
	v := r.state.View()
	was, ok := v.Reservation(a.ID)
	if !ok || !was.Running() {
		return nil, ErrNothingToDo
	}
	m := newMoving(v, &was, r.now)
	if a.Unasked {
		m.together = v.LostTogether()
	}
	for _, name := range a.Nodes {
		if i := slices.IndexFunc(was.Nodes, func(n model.Node) bool { return n.Name == name }); i >= 0 {
			m.choose(&was.Nodes[i], a)
		}
	}
	if len(m.nodes) == 0 { // nobody needs room
		cmd, err := m.command(a.Why)
		if err != nil {
			return nil, err
		}
		return r.keep(nil, nil).with(cmd), nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var err error
	if m.site, err = r.site(was.ID, nil); err == nil {
		err = checkUnchanged(m.v, &was)
	}
	if err != nil {
		return nil, err
	}
	front := &was.Nodes[0]
	rescues := a.Unasked && slices.Contains(m.nodes, front.Name) && front.Power.OffCause() != model.OffByOwner
	booked, err := m.place()
	if err != nil {
		return nil, err
	}
	if _, stays := m.stays[front.Name]; stays && rescues {
		if p, err := r.cancelGrowth(&was); p != nil || err != nil {
			return p, err
		}
		if p, err := r.borrowRoom(withFrontend(&was, front.Restarted())); p != nil || err != nil {
			return p, err
		}
		m.stays[front.Name] += frontendWants(front.Restarted())
	}
	cmd, err := m.command(a.Why)
	if err != nil {
		return nil, err
	}
	var f *pending
	if len(cmd.Moves) > 0 {
		f = changePending(&was, calendar.Beyond(booked, m.held))
	}
	return r.keepGivingWay(m.gaveWay, f).with(cmd), nil
}

// moving finds new hosts for some nodes of one reservation.
type moving struct {
	site
	r        *model.Reservation
	now      time.Time
	together []model.Host    // hosts that are waited for, because too many vanished together
	nodes    []string        // that can move
	disks    map[string]bool // those of them that get new disks, because their old ones are lost or local
	abandons []string        // those of them that give up a disk on a silent store
	to       map[string]placement.Assigned
	stays    map[string]string  // why a node cannot move
	restarts []string           // nodes that have room only on hosts to which they cannot migrate
	booked   []calendar.Booking // by the reservation after the moves
	dryRun   bool               // their host is not drained yet
	way      *givingWay
	gaveWay  relocations // the part of way that is for nodes which move now
	// crossesMaintenance says that a node has room only because a later maintenance is left out of account.
	crossesMaintenance bool
	// sees says which projects a reason in stays may name.
	sees func(project string) bool
	// obstacles has the later booking in the way of each node that another host could take for now.
	obstacles map[string]obstacle
	// swaps has for some nodes the first promise that comes to their host instead.
	swaps map[string]*model.Reservation
}

// newMoving returns a moving whose reasons are for the reservation's own project.
func newMoving(v *fsm.View, r *model.Reservation, now time.Time) *moving {
	return &moving{site: site{v: v}, r: r, now: now, way: &givingWay{}, sees: func(project string) bool { return project == r.Project },
		stays: map[string]string{}, disks: map[string]bool{}, obstacles: map[string]obstacle{}, swaps: map[string]*model.Reservation{}}
}

// choose notes whether a node can move at all.
func (m *moving) choose(n *model.Node, a *Elsewhere) {
	refused, away := m.v.MoveRefused(m.r, n, m.now), m.v.DisksAway(m.r, n)
	switch {
	case m.v.DiskLost(n):
		m.add(n)
	case n.Role == api.RoleFrontend && m.v.FrontendDiskLost(m.r):
		m.stays[n.Name] = "it waits for a new disk"
	case a.Unasked && abandonsDisk(m.v, m.r, n, m.now):
		if a.Most == 0 || len(m.nodes) < a.Most {
			m.add(n)
			m.disks[n.Name], m.abandons = true, append(m.abandons, n.Name)
		}
	case refused != "" && m.v.AwaitsNewDisk(n) && n.Location().On(n.Host):
		m.stays[n.Name] = "the old node may still run there: it gets its new disk when that host is back, or is forgotten"
	case refused != "":
		m.stays[n.Name] = refused + ": it waits for that host"
	case away != "" && n.Evict && hostIsOffForReboot(m.v): // to stay would end its eviction, and the store is soon back
	case away != "":
		m.stays[n.Name] = away
	case slices.ContainsFunc(m.together, func(h model.Host) bool { return h.ID == n.Host }):
		m.stays[n.Name] = "many hosts vanished together: it waits for them, or for an operator"
	case a.Unasked && n.RehostedOften(m.now):
		m.stays[n.Name] = fmt.Sprintf("it has left %d lost hosts within an hour: it waits for this one", model.RehostedMax)
	case a.Most == 0 || len(m.nodes) < a.Most:
		m.add(n)
	}
}

// add notes a node that can move.
func (m *moving) add(n *model.Node) {
	m.disks[n.Name] = n.LocalDisk || m.v.DiskLost(n)
	m.nodes = append(m.nodes, n.Name)
}

// hostIsOffForReboot reports whether a host is away because vcn reboots it.
func hostIsOffForReboot(v *fsm.View) bool {
	return slices.ContainsFunc(v.RebootHosts(), func(h model.Host) bool {
		return h.RebootState().UnderWay() && h.Status != model.HostAlive
	})
}

// request asks for new hosts for some nodes. Those in m.nodes keep the hosts that were found for them. All other
// nodes, and all disks, stay. They keep their room even on a host that is overbooked, so it is not asked for: kept has it.
func (m *moving) request(names []string) (q placement.Request, kept []calendar.Booking, err error) {
	times := timesOf(m.r)
	times.provision = m.now
	q = placeRequest(nodeRequests(m.r.Nodes, true), times)
	q.Stay, q.Clusters = true, 0
	if !q.From.Before(q.Until) {
		return q, nil, ErrNothingToDo // its slot is over
	}
	last := m.now.Add(model.Turnaround) // until when the nodes that move need their new hosts
	for i := range q.Nodes {
		n := &q.Nodes[i]
		placed := slices.Contains(m.nodes, n.Name)
		if !placed && !slices.Contains(names, n.Name) {
			continue
		}
		n.Full = needsFullMachine(&m.r.Nodes[i]) || m.migrates(&m.r.Nodes[i]) // only a full machine can go on from its memory
		if n.Frontend {
			n.Needs = m.needsElsewhere(&m.r.Nodes[i])
		}
		if extra := &m.r.Nodes[i]; extra.Extra() {
			whole := nodeRequest(extra)
			if n.Needs, n.Kinds, n.DiskClass = whole.Needs, whole.Kinds, whole.DiskClass; m.disks[n.Name] {
				n.Disk, n.VolumeBytes = whole.Disk, whole.VolumeBytes
			}
			last = latest(last, extra.Until.Add(model.Turnaround))
		} else {
			last = q.Until
		}
		if placed {
			n.Host, n.Storage = m.to[n.Name].Host, m.to[n.Name].Storage
			continue
		}
		if m.disks[n.Name] {
			n.Storage = ""
			if h, ok := m.v.Host(n.Host); ok && h.Status == model.HostAlive && !n.Local {
				continue
			}
		}
		n.Host = ""
	}
	kept = m.takeOutKept(q)
	if last.Before(q.Until) {
		q.Until, q.KeepStorage, q.Retention = last, 0, 0
	}
	return q, kept, nil
}

// needsElsewhere returns what a frontend needs of another host. It borrows no room there.
func (m *moving) needsElsewhere(front *model.Node) calendar.Amounts {
	if m.migrates(front) {
		return front.Needs()
	}
	return front.Restarted().Needs()
}

// takeOutKept clears the needs of the nodes and disks that stay on their hosts, and returns them as bookings. These
// include the destinations of migrations that are under way.
func (m *moving) takeOutKept(q placement.Request) []calendar.Booking {
	kept := q
	kept.Nodes = nil
	for i := range q.Nodes {
		n, now := &q.Nodes[i], &m.r.Nodes[i]
		part := placement.NodeRequest{Host: now.Host, Storage: now.Location().Server(), Local: n.Local}
		if to := now.Destination(); to != "" && n.Host == part.Host && !now.Extra() {
			kept.Nodes = append(kept.Nodes, placement.NodeRequest{Host: to, Storage: to, Needs: now.Needs(), Kinds: n.Kinds})
		}
		if n.Host == part.Host {
			part.Needs, part.Kinds, n.Needs, n.Kinds = n.Needs, n.Kinds, calendar.Amounts{}, nil
		}
		if n.Storage == part.Storage {
			part.Disk, part.RetainedBytes, n.Disk, n.RetainedBytes = n.Disk, n.RetainedBytes, calendar.Amounts{}, 0
		}
		kept.Nodes = append(kept.Nodes, part)
	}
	return sameSeats(kept.Nodes).Bookings(kept)
}

func (m *moving) take(p placement.Plan) {
	m.to = map[string]placement.Assigned{}
	for _, a := range p.Nodes {
		m.to[a.Node] = a
	}
}

// command returns what changes. The error is ErrNothingToDo if that is nothing.
func (m *moving) command(why string) (fsm.NodesMove, error) {
	cmd := fsm.NodesMove{Reservation: m.r.ID, Modified: m.r.Modified, Why: why, GiveWay: m.gaveWay.moves(), CrossesMaintenance: m.crossesMaintenance}
	for i := range m.r.Nodes {
		n := &m.r.Nodes[i]
		if why, stays := m.stays[n.Name]; stays {
			// The state keeps no reason for a node on a living host. There it only ends an eviction.
			h, _ := m.v.Host(n.Host)
			isNews := why != n.Stays && (n.Evict || h.Status != model.HostAlive)
			if isNews && !h.KeepsOff(n) {
				cmd.Stays = append(cmd.Stays, fsm.NodeStay{Node: n.Name, Why: why})
			}
			continue
		}
		if slices.Contains(m.restarts, n.Name) {
			cmd.Restarts = append(cmd.Restarts, fsm.NodeStay{Node: n.Name, Why: fittingHostsFull})
			continue
		}
		to := m.to[n.Name]
		if !slices.Contains(m.nodes, n.Name) || to.Host == n.Host && !m.disks[n.Name] {
			continue
		}
		of := *n
		if m.disks[n.Name] {
			of.Volume = ""
		}
		v, err := newVolume(m.r.ID, &of)
		if err != nil {
			return cmd, err
		}
		move := fsm.NodeMove{Node: n.Name, Host: to.Host, User: v.User, Secret: v.Secret}
		if m.disks[n.Name] {
			move.Storage, move.Volume = to.Storage, v.ID
		}
		if slices.Contains(m.abandons, n.Name) {
			cmd.Abandons = append(cmd.Abandons, n.Name)
		}
		cmd.Moves = append(cmd.Moves, move)
	}
	if len(cmd.Moves)+len(cmd.Stays)+len(cmd.Restarts) == 0 {
		return cmd, ErrNothingToDo
	}
	return cmd, nil
}

// Lost is a cluster with nodes on lost hosts.
type Lost struct {
	ID       string   // of the reservation
	Nodes    []string // the frontend first
	Frontend bool     // it is among them
}

// LostNodes lists the clusters that run and have nodes on lost hosts, or workers whose disks are gone for
// good or are to be given up. Those that have lost their frontend come first, then those that were booked first.
func LostNodes(v *fsm.View, now time.Time) []Lost {
	type ranked struct {
		Lost
		rank string
	}
	var found []ranked
	seen, gone := map[string]bool{}, map[string]bool{}
	for _, h := range v.Hosts() {
		gone[h.ID] = h.Status != model.HostAlive
	}
	for _, h := range v.Hosts() {
		if !gone[h.ID] {
			continue
		}
		for _, id := range v.OwnersOn(h.ID) {
			r, ok := v.Reservation(id)
			if seen[id] || !ok || !r.Running() {
				continue
			}
			seen[id] = true
			l := ranked{Lost{ID: id}, Rank(&r)}
			for i := range r.Nodes {
				if n := &r.Nodes[i]; gone[n.Host] || v.DiskLost(n) || abandonsDisk(v, &r, n, now) {
					l.Nodes = append(l.Nodes, r.Nodes[i].Name)
					l.Frontend = l.Frontend || i == 0
				}
			}
			if len(l.Nodes) > 0 {
				found = append(found, l)
			}
		}
	}
	slices.SortFunc(found, func(a, b ranked) int {
		if a.Frontend != b.Frontend {
			if a.Frontend {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.rank, b.rank)
	})
	out := make([]Lost, len(found))
	for i, l := range found {
		out[i] = l.Lost
	}
	return out
}
