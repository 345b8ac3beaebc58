package plan

import (
	"errors"
	"slices"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// fittingHostsFull is why a node restarts although a host fits it.
const fittingHostsFull = "the hosts to which it could migrate have no room for it"

// noRoomElsewhere is why a node stays on its host.
const noRoomElsewhere = "no other host has room for it"

// moveGroup is nodes that can go to the same hosts.
type moveGroup struct {
	nodes []string
	unfit []string // IDs of the hosts to which they cannot migrate
}

// place finds hosts for as many nodes as possible. It returns all bookings of the reservation then.
func (m *moving) place() ([]calendar.Booking, error) {
	groups := m.groupByFit()
	m.nodes = nil
	var crowdedOut []string
	for _, g := range groups {
		left, err := m.placeGroup(g)
		if err != nil {
			return nil, err
		}
		left = slices.DeleteFunc(left, m.awaitsMigrations)
		if len(g.unfit) == 0 {
			m.noteStays(left, noRoomElsewhere)
		} else {
			crowdedOut = append(crowdedOut, left...)
		}
	}
	m.gaveWay = m.way.relocations() // a node that restarts is placed again once it is off
	m.restarts = crowdedOut
	left, err := m.placeGroup(moveGroup{nodes: crowdedOut})
	m.noteStays(left, noRoomElsewhere)
	m.restarts = slices.DeleteFunc(m.restarts, func(name string) bool { return slices.Contains(left, name) })
	return m.booked, err
}

func (m *moving) noteStays(names []string, why string) {
	for _, name := range names {
		m.stays[name] = why
		if o, ok := m.obstacles[name]; ok {
			m.stays[name] += " until its end: " + o.text(m.v, m.sees, Zone(m.r.Zone))
		}
	}
}

func (m *moving) node(name string) *model.Node {
	return &m.r.Nodes[slices.IndexFunc(m.r.Nodes, func(n model.Node) bool { return n.Name == name })]
}

// migrates reports whether a node is to go on from its memory.
func (m *moving) migrates(n *model.Node) bool {
	if m.disks[n.Name] || slices.Contains(m.restarts, n.Name) {
		return false
	}
	return m.v.AwaitsDestination(n) || m.dryRun && m.v.MovesLive(n)
}

// groupByFit sorts the nodes that move into groups. The groups with the fewest hosts come first.
func (m *moving) groupByFit() (groups []moveGroup) {
	for _, name := range m.nodes {
		n := m.node(name)
		var unfit []string
		if m.migrates(n) {
			unfit = hostIDs(m.v, func(h *model.Host) bool { return m.v.MigrationRefused(n, h.ID) != "" })
		}
		i := slices.IndexFunc(groups, func(g moveGroup) bool { return slices.Equal(g.unfit, unfit) })
		if i < 0 {
			i = len(groups)
			groups = append(groups, moveGroup{unfit: unfit})
		}
		groups[i].nodes = append(groups[i].nodes, name)
	}
	slices.SortStableFunc(groups, func(a, b moveGroup) int { return len(b.unfit) - len(a.unfit) })
	return groups
}

// hostIDs returns the IDs of the hosts for nodes that meet a condition.
func hostIDs(v *fsm.View, meets func(*model.Host) bool) (ids []string) {
	for h := range v.EachHost() {
		if h.CarriesNodes() && meets(h) {
			ids = append(ids, h.ID)
		}
	}
	return ids
}

// drainAhead reports whether a node would soon have to leave a host again.
func (m *moving) drainAhead(h *model.Host) bool {
	if h.Boot.HasUpdates() {
		return true
	}
	return slices.ContainsFunc(h.Maintenance, func(planned model.Maintenance) bool { return planned.End.After(m.now) })
}

// placeGroup finds hosts for a group, if possible such that are not drained next. It returns the nodes without room.
func (m *moving) placeGroup(g moveGroup) (left []string, err error) {
	if len(g.nodes) == 0 {
		return nil, nil
	}
	fitting := m.inv.Without(g.unfit)
	if avoided := hostIDs(m.v, m.drainAhead); len(avoided) > 0 && m.addNodes(fitting.Without(avoided), g.nodes...) == nil {
		return nil, nil
	}
	if m.addNodes(fitting, g.nodes...) == nil {
		return nil, nil
	}
	earlier := m.nodes
	var fit []string
	for _, name := range g.nodes {
		m.nodes = earlier // the nodes of this group may change places
		var full *placement.NoFit
		switch err := m.addNodes(fitting, append(slices.Clone(fit), name)...); {
		case errors.As(err, &full):
			left = append(left, name)
		case err != nil:
			return nil, err
		default:
			fit = append(fit, name)
		}
	}
	m.nodes = slices.Concat(earlier, fit)
	return m.placeAcrossMaintenances(m.placeInsteadOfPromises(left, g.unfit), g.unfit), nil
}

// placeAcrossMaintenances gives nodes of lost hosts a host whose maintenance is still to come. That drains them again, but
// until then they run. It returns the nodes without room.
func (m *moving) placeAcrossMaintenances(names, unfit []string) (left []string) {
	if len(names) == 0 {
		return names
	}
	inv := m.inv.Without(unfit)
	for h := range m.v.EachHost() {
		for _, planned := range h.MaintenancesAfter(m.now) {
			inv.Remove(*planned.Booking(h.ID))
		}
	}
	return slices.DeleteFunc(names, func(name string) bool {
		placed := !m.onLivingHost(name) && m.addNodes(inv, name) == nil
		m.crossesMaintenance = m.crossesMaintenance || placed
		return placed
	})
}

// addNodes finds hosts for all of some more nodes, or changes nothing.
func (m *moving) addNodes(inv *placement.Inventory, names ...string) error {
	q, kept, err := m.request(names)
	if err != nil {
		return err
	}
	inv = inv.Clone()
	inv.Add(kept...)
	plan, err := inv.Plan(q)
	if err != nil {
		return err
	}
	m.take(plan)
	m.nodes = slices.Concat(m.nodes, names)
	m.booked = append(kept, plan.Bookings(q)...)
	return nil
}
