package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/placement"
)

// placeInsteadOfPromises finds hosts for nodes by moving promises that have not begun. It returns the nodes without room.
func (m *moving) placeInsteadOfPromises(names, unfit []string) (left []string) {
	// A promise may need the room of several nodes. But only those of lost hosts are sure to leave at the same time.
	if len(names) > 1 && !slices.ContainsFunc(names, m.onLivingHost) && m.displaceFor(unfit, names...) {
		return nil
	}
	failed := map[string]string{} // by shape, the first node that has found no room
	for _, name := range names {
		shape := m.shapeKey(name)
		if first, known := failed[shape]; known {
			if o, ok := m.obstacles[first]; ok {
				m.obstacles[name] = o
			}
			left = append(left, name)
		} else if !m.displaceFor(unfit, name) {
			failed[shape], left = name, append(left, name)
		}
	}
	return left
}

func (m *moving) onLivingHost(name string) bool {
	h, _ := m.v.Host(m.node(name).Host)
	return h.Status == model.HostAlive
}

// shapeKey is equal for nodes that need the same room, and leave the same.
func (m *moving) shapeKey(name string) string {
	n := m.node(name)
	q := nodeRequest(n)
	q.Name = ""
	return fmt.Sprint(q, n.Host, n.Until, m.disks[name], m.migrates(n))
}

// displaceFor finds hosts for all of some more nodes by moving promises, or changes nothing. For a single node it notes
// what is in the way.
func (m *moving) displaceFor(unfit []string, names ...string) bool {
	q, kept, err := m.request(names)
	if err != nil {
		return false
	}
	inv := m.inv.Clone()
	inv.Add(kept...)
	choices := choicesForNow(inv.Without(unfit), q, m.now)
	if len(choices) == 0 {
		return false
	}
	for _, name := range names {
		if h, ok := m.v.Host(m.node(name).Host); ok {
			m.way.leave(m.v, &h, m.now)
		}
	}
	s := m.way.search(m.v, inv, wanted{id: m.r.ID, requests: []placement.Request{q}}, m.now)
	s.others = s.others.Without(unfit)
	moves, found := s.find()
	if !found && len(names) == 1 {
		moves, found = m.tryEachHost(s, names[0], choices)
	}
	if !found {
		return false
	}
	after := m.inv.Without(unfit)
	moves.book(after)
	if m.addNodes(after, names...) != nil {
		return false
	}
	m.way.add(moves, m.inv)
	for _, name := range names {
		if r := moves.firstOn(m.node(name).Host); r != nil {
			m.swaps[name] = r
		}
	}
	return true
}

// firstOn returns the earliest of the promises that get a new seat on a host, or nil.
func (m relocations) firstOn(host string) (first *model.Reservation) {
	for _, x := range m {
		for i, a := range x.plan.Nodes {
			was, r := &x.promise.request.Nodes[i], &x.promise.r
			comes := a.Host == host && was.Host != host || a.Storage == host && was.Storage != host
			if comes && (first == nil || r.Provision.Before(first.Provision)) {
				first = r
			}
		}
	}
	return first
}

// tryEachHost searches for one host after the other, because a promise that finds no seats beside the node on one host
// may find some beside it on another. If none does, it notes the obstacle of the host that has room longest.
func (m *moving) tryEachHost(s *moveSearch, name string, choices []placement.Request) (relocations, bool) {
	delete(m.obstacles, name)
	s.tries = 0 // the limit is for all hosts together
	for _, q := range choices {
		s.stuck = map[*movable]bool{}
		if moves, found := s.search(q); found {
			return moves, true
		}
		if o, ok := s.obstacle(q); ok && o.From.After(m.obstacles[name].From) {
			m.obstacles[name] = o
		}
	}
	return nil, false
}

// choicesForNow returns a request pinned to each host that has room for its first free node at present.
func choicesForNow(inv *placement.Inventory, q placement.Request, now time.Time) (choices []placement.Request) {
	soon := q
	soon.Until, soon.KeepStorage, soon.Retention, soon.Brief = earliest(q.Until, now.Add(MoveSoon)), 0, 0, true
	free := slices.IndexFunc(q.Nodes, func(n placement.NodeRequest) bool { return n.Host == "" })
	for len(choices) < moveHostsMax {
		plan, err := inv.Plan(soon)
		if err != nil {
			break
		}
		choices = append(choices, pinnedTo(q, plan))
		if free < 0 { // only a disk is wanted
			break
		}
		inv = inv.Without([]string{plan.Nodes[free].Host})
	}
	return choices
}

// awaitsMigrations reports whether a node without room is to be tried again when others have left its host. The booking
// in its way may fit into their room.
func (m *moving) awaitsMigrations(name string) bool {
	if _, blocked := m.obstacles[name]; !blocked || m.dryRun {
		return false
	}
	for _, n := range nodesOn(m.v, m.node(name).Host) {
		if n.Destination() != "" {
			return true
		}
	}
	return false
}

// blockedMoves names the later bookings that keep nodes on hosts which are lost or drained.
func (x *explainer) blockedMoves(inv *placement.Inventory, sees func(string) bool) {
	m := newMoving(x.v, &x.r, x.now)
	m.dryRun, m.sees = true, sees
	for i := range x.r.Nodes {
		n := &x.r.Nodes[i]
		h, _ := x.v.Host(n.Host)
		lost := h.Status != model.HostAlive && x.v.MoveRefused(&x.r, n, x.now) == ""
		if lost || h.MustBeEmpty() && !n.Evict && x.v.EvictRefused(&x.r, n) == "" {
			m.add(n)
		}
	}
	if len(m.nodes) == 0 {
		return
	}
	m.inv = inv.Clone()
	m.inv.Remove(heldWithoutExtras(x.v, x.r.ID)...)
	if _, err := m.place(); err != nil {
		return // its slot is over
	}
	for _, n := range x.r.Nodes {
		if _, blocked := m.obstacles[n.Name]; blocked && m.stays[n.Name] != "" {
			x.say("%s cannot leave host %s: %s", n.Name, hostName(x.v, n.Host), m.stays[n.Name])
		}
	}
}
