package placement

import (
	"math"
	"slices"

	"vcn/internal/calendar"
)

// condition is a sum over hosts that must reach want before a request can fit. The part of each
// host depends only on what the host has free over the slot. All conditions are necessary. For
// plain requests they are also sufficient.
type condition struct {
	kind     conditionKind
	want     int64
	need     calendar.Amounts  // of countsOf: the shape
	resource calendar.Resource // of sumOf
	unit     int64             // of sumOf
	only     stocks            // if not nil, only these stocks and their hosts count
}

type conditionKind int

const (
	countsOf conditionKind = iota // number of nodes of a shape that fit on the host
	sumOf                         // amount of a resource that is free, in units
	pinsHold                      // 1 if everything that is pinned to the host fits there
	poolHas                       // 1 if a set of identifiers is left
)

// shapesMax bounds the shapes of one class that have a condition of their own. Fewer conditions
// only mean that more starts are planned in vain.
const shapesMax = 6

// group is a set of hosts that share conditions: it says their roles, and two more facts.
type group uint8

const (
	groupPinned group = 1 << (4 + iota) // something is pinned to the host
	groupPool                           // the pseudo host of identifiers
	groups
)

// conditions are those of one request.
type conditions struct {
	list    []condition
	byGroup [groups][]int            // indices in list
	pins    map[int]calendar.Amounts // total that is pinned to each host
	lost    bool                     // something is pinned to a host that can never carry it
}

func (inv *Inventory) conditions(r *Request) *conditions {
	c := &conditions{pins: map[int]calendar.Amounts{}}
	var by [3]tally
	for i := range r.Nodes {
		n := &r.Nodes[i]
		by[n.class()].add(n.Needs, 1)
		c.pin(inv, n.pin(n.class()), n.class().role(), n.Needs)
		if !n.Local {
			by[storage].add(n.Disk, 1)
			c.pin(inv, n.Storage, roleStorage, n.Disk)
		}
	}
	for _, cl := range []class{gateway, compute, storage} {
		c.ofHosts(by[cl].merged(), cl.role(), nil)
	}
	if inv.competing && len(by[gateway]) > 0 && len(by[compute]) > 0 {
		c.ofHosts(slices.Concat(by[gateway], by[compute]).merged(), roleGateway|roleCompute, nil)
	}
	c.ofKinds(inv, r)
	if len(c.pins) > 0 {
		c.add(condition{kind: pinsHold, want: int64(len(c.pins))}, func(g group) bool { return g&groupPinned != 0 })
	}
	if r.Clusters > 0 && inv.pool >= 0 {
		c.add(condition{kind: poolHas, want: 1}, func(g group) bool { return g&groupPool != 0 })
		c.lost = c.lost || inv.hosts[inv.pool].Unusable != ""
	}
	return c
}

func (c *conditions) add(x condition, of func(group) bool) {
	for g := range groups {
		if of(g) {
			c.byGroup[g] = append(c.byGroup[g], len(c.list))
		}
	}
	c.list = append(c.list, x)
}

func (c *conditions) pin(inv *Inventory, id string, as role, need calendar.Amounts) {
	if id == "" {
		return
	}
	i, known := inv.index[id]
	if !known || inv.roles[i]&as == 0 {
		c.lost = true
		return
	}
	c.pins[i] = c.pins[i].Plus(need)
}

// ofHosts adds the conditions of nodes or volumes that go to hosts of some role. A larger node uses
// up at least one place of each smaller shape, so it counts there too. Where shapes differ, there
// is also a condition for the sum of each resource.
func (c *conditions) ofHosts(shapes tally, roles role, only stocks) {
	if len(shapes) == 0 {
		return
	}
	of := func(g group) bool { return role(g)&roles != 0 }
	some := shapes
	if n := len(shapes); n > shapesMax {
		some = make(tally, 0, shapesMax)
		for i := range shapesMax {
			some = append(some, shapes[i*(n-1)/(shapesMax-1)])
		}
	}
	for _, s := range some {
		want := int64(0)
		for _, t := range shapes {
			if calendar.Fits(s.need, t.need) {
				want += t.n
			}
		}
		c.add(condition{kind: countsOf, need: s.need, want: want, only: only}, of)
	}
	if len(shapes) == 1 {
		return
	}
	for x := range calendar.Resources {
		total := int64(0)
		for _, t := range shapes {
			total += t.n * t.need[x]
		}
		if total > 0 {
			unit := 1 + total>>20 // so that the part of a host fits 32 bits
			c.add(condition{kind: sumOf, resource: x, unit: unit, want: total / unit, only: only}, of)
		}
	}
}

// tally counts nodes or volumes by shape.
type tally []counted

type counted struct {
	need calendar.Amounts
	n    int64
}

// add adds n of a shape. Equal shapes that follow one another are counted together.
func (t *tally) add(need calendar.Amounts, n int64) {
	if last := len(*t) - 1; last >= 0 && (*t)[last].need == need {
		(*t)[last].n += n
		return
	}
	*t = append(*t, counted{need, n})
}

// merged returns each shape once, large before small.
func (t tally) merged() tally {
	t = slices.Clone(t)
	slices.SortFunc(t, func(x, y counted) int { return calendar.Compare(&y.need, &x.need) })
	var out tally
	for _, s := range t {
		out.add(s.need, s.n)
	}
	return out
}

// part returns what a host adds to a condition when so much is free there. It never falls as free
// grows, and fits 32 bits.
func (c *conditions) part(i, host int, free *calendar.Amounts) int64 {
	x := &c.list[i]
	if x.only != nil && x.only[host] < 0 {
		return 0
	}
	switch x.kind {
	case countsOf:
		return calendar.Times(&x.need, free, x.want)
	case sumOf:
		// The part is rounded up and want is rounded down, so that no start is ruled out wrongly.
		return min((max(free[x.resource], 0)+x.unit-1)/x.unit, x.want)
	case pinsHold:
		if calendar.Fits(c.pins[host], *free) {
			return 1
		}
	case poolHas:
		return min(max(free[calendar.Units], 0), 1)
	}
	return 0
}

// heldMax sets most to the most that may be held of a host while it adds something to a condition.
func (c *conditions) heldMax(most *calendar.Amounts, i int, capacity *calendar.Amounts) {
	need := &c.list[i].need
	for r := range most {
		most[r] = math.MaxInt64
		if need[r] > 0 {
			most[r] = capacity[r] - need[r]
		}
	}
}

func (c *conditions) group(inv *Inventory, host int) group {
	g := group(inv.roles[host])
	if host == inv.pool {
		g |= groupPool
	}
	if len(c.pins) > 0 {
		if _, pinned := c.pins[host]; pinned {
			g |= groupPinned
		}
	}
	return g
}

// met reports whether the sums reach what all conditions want.
func (c *conditions) met(sums []int64) bool {
	for i := range c.list {
		if sums[i] < c.list[i].want {
			return false
		}
	}
	return true
}

// hopeless reports whether even empty hosts would not do.
func (c *conditions) hopeless(inv *Inventory) bool {
	return c.lost || !c.met(c.sumsOf(inv, func(h int) *calendar.Amounts { return &inv.caps[h] }))
}

// metBy reports whether rooms meet all conditions. It takes for granted that identifiers are left.
func (c *conditions) metBy(inv *Inventory, rooms []room) bool {
	return !c.lost && c.met(c.sums(inv, rooms))
}

// sums returns the sum of each condition over all hosts, by what rooms have free.
func (c *conditions) sums(inv *Inventory, rooms []room) []int64 {
	return c.sumsOf(inv, func(h int) *calendar.Amounts {
		if h == inv.pool {
			return &inv.caps[h]
		}
		return &rooms[h].free
	})
}

func (c *conditions) sumsOf(inv *Inventory, free func(host int) *calendar.Amounts) []int64 {
	sums := make([]int64, len(c.list))
	for h := range inv.hosts {
		for _, i := range c.byGroup[c.group(inv, h)] {
			sums[i] += c.part(i, h, free(h))
		}
	}
	return sums
}
