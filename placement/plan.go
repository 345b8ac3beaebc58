package placement

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/internal/calendar"
)

// Limits of one request.
const (
	NodesMax = 10_000
	// GatewaysTriedMax bounds the gateways that are tried for the frontends before a request is
	// refused.
	GatewaysTriedMax = 16
)

// ErrInvalid says that the request makes no sense, whatever is free.
var ErrInvalid = errors.New("invalid request")

func (e *NoFit) Error() string { return "no fit: " + strings.Join(e.Reasons, "; ") }

// Plan places all nodes of r or none. If it places none, the error is a *NoFit or wraps ErrInvalid.
// Equal inventories and requests give equal plans, whatever the order of hosts and bookings. An
// empty policy means that of the inventory.
func (inv *Inventory) Plan(r Request) (Plan, error) {
	if err := r.check(); err != nil {
		return Plan{}, fmt.Errorf("plan: %w", err)
	}
	inv = inv.Across(r).from(r.From)
	if r.Brief {
		if a := inv.placeBriefly(&r); a != nil {
			return a.plan(), nil
		}
		return Plan{}, &NoFit{}
	}
	a := inv.place(&r, false)
	if !a.complete() {
		return Plan{}, a.noFit()
	}
	return a.plan(), nil
}

// placeBriefly returns an attempt that fits; nil without one.
func (inv *Inventory) placeBriefly(r *Request) *attempt {
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	rooms := inv.roomsIn(&s.rooms, r)
	if !r.Stay && !inv.conditions(r).metBy(inv, rooms) {
		return nil
	}
	if a := inv.placeIn(r, rooms, true); a.complete() {
		return a
	}
	return nil
}

// place returns an attempt that fits. If there is none, it returns the first attempt. That one
// names all shortages, or only the first if brief.
func (inv *Inventory) place(r *Request, brief bool) *attempt {
	if !brief {
		return inv.placeIn(r, inv.rooms(r), false)
	}
	s := scratches.Get().(*scratch) // the slot is one of many: its rooms are not worth keeping
	defer scratches.Put(s)
	return inv.placeIn(r, inv.roomsIn(&s.rooms, r), true)
}

func (inv *Inventory) placeIn(r *Request, rooms []room, brief bool) *attempt {
	a := inv.attempt(r, rooms, cmp.Or(r.Policy, inv.policy), -1, brief)
	defer a.release()
	if !a.complete() {
		if b := a.retry(rooms); b != nil {
			return b
		}
	}
	return a
}

// retry tries other orders where another order can help at all, and returns an attempt that fits;
// nil without one. It looks at the first shortage only, because brief attempts have no other.
func (a *attempt) retry(rooms []room) *attempt {
	first := a.missing[0]
	if first.pin != "" || first.class == identifiers || a.inv.plain(a.r) {
		return nil
	}
	// Conditions leave out nodes that stay. A brief attempt is made only where all conditions are
	// met.
	if !a.brief && !a.r.Stay && !a.inv.conditions(a.r).metBy(a.inv, rooms) {
		return nil
	}
	try := func(gateway int) *attempt {
		b := a.inv.attempt(a.r, rooms, Pack, gateway, true)
		b.release()
		return b
	}
	if a.policy != Pack {
		if b := try(-1); b.complete() {
			return b
		}
	}
	// Frontends may have taken the only hosts on which the workers fit.
	if first.class != compute {
		return nil
	}
	for _, g := range a.gateways(rooms, first) {
		if b := try(g); b.complete() {
			return b
		}
	}
	return nil
}

// gateways returns the hosts that are worth a try for all frontends. The first is the one on which
// they take away the fewest places for the workers that found no host. For one frontend and workers
// of one shape the first one decides.
func (a *attempt) gateways(rooms []room, lacking shortage) []int {
	var need calendar.Amounts
	frontends := false
	for i := range a.r.Nodes {
		if n := &a.r.Nodes[i]; n.Frontend && n.Host == "" {
			need, frontends = need.Plus(n.Needs), true
		}
	}
	if !frontends {
		return nil
	}
	type candidate struct {
		host int
		loss int64
	}
	var out []candidate
	total := int64(0)
	for i := range rooms {
		k := int64(0)
		if a.inv.roles[i]&roleCompute != 0 {
			k = calendar.Times(&lacking.need, &rooms[i].free, a.inv.timesOfKinds(lacking.kinds, rooms, i, NodesMax))
			total += k
		}
		if a.inv.roles[i]&roleGateway != 0 && calendar.Fits(need, rooms[i].free) {
			left := rooms[i].free.Minus(need)
			out = append(out, candidate{i, k - calendar.Times(&lacking.need, &left, k)})
		}
	}
	if total < int64(lacking.of) {
		return nil // the workers do not even fit without frontends
	}
	slices.SortStableFunc(out, func(x, y candidate) int { return cmp.Compare(x.loss, y.loss) })
	hosts := make([]int, 0, GatewaysTriedMax)
	for _, c := range out[:min(len(out), GatewaysTriedMax)] {
		hosts = append(hosts, c.host)
	}
	return hosts
}

// plain reports whether any order of laying r finds a place if there is one. That is so if each
// class has nodes of one shape, and classes do not compete for hosts. Then the conditions suffice too,
// unless a node needs kinds, a local disk, a class of storage, a full machine or a volume that some host cannot
// make: such a request does not count as plain.
func (inv *Inventory) plain(r *Request) bool {
	var front, work *NodeRequest
	for i := range r.Nodes {
		n := &r.Nodes[i]
		of := &work
		if n.Frontend {
			of = &front
		}
		if *of == nil {
			*of = n
		}
		if n.Needs != (*of).Needs || n.Disk != r.Nodes[0].Disk || len(n.Kinds) > 0 || n.Local || n.DiskClass != "" || inv.noDisks || inv.paravirtual && (r.Full || n.Full) {
			return false
		}
		if isBeyond(n.VolumeBytes, inv.anyHolds) || r.needsStorageBeyond(n) {
			return false
		}
	}
	return front == nil || work == nil || !inv.competing
}

func (r *Request) check() error {
	if !r.From.Before(r.Until) {
		return fmt.Errorf("%w: until %s is not after from %s", ErrInvalid, r.Until, r.From)
	}
	if r.From.Year() < calendar.YearMin || r.Until.Year() > calendar.YearMax {
		return fmt.Errorf("%w: from %s until %s is not within the years %d-%d", ErrInvalid, r.From, r.Until, calendar.YearMin, calendar.YearMax)
	}
	if len(r.Nodes) == 0 || len(r.Nodes) > NodesMax {
		return fmt.Errorf("%w: %d nodes, want 1-%d", ErrInvalid, len(r.Nodes), NodesMax)
	}
	if r.Policy != "" && r.Policy != Spread && r.Policy != Pack && r.Policy != Together {
		return fmt.Errorf("%w: policy %q, want %s, %s or %s", ErrInvalid, r.Policy, Spread, Pack, Together)
	}
	if r.KeepStorage < 0 || r.Retention < 0 || r.RetainedUntil().Year() > calendar.YearMax {
		return fmt.Errorf("%w: storage kept for %s, want a time within the years %d-%d", ErrInvalid, r.KeepStorage+r.Retention, calendar.YearMin, calendar.YearMax)
	}
	if r.Clusters < 0 || r.Clusters > 1 {
		return fmt.Errorf("%w: %d clusters, want 0 or 1", ErrInvalid, r.Clusters)
	}
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	clear(s.names)
	for i := range r.Nodes {
		n := &r.Nodes[i]
		s.names[n.Name] = struct{}{}
		if n.Name == "" || len(s.names) != i+1 {
			return fmt.Errorf("%w: node %q is nameless or there twice", ErrInvalid, n.Name)
		}
		if err := n.checkKinds(); err != nil {
			return err
		}
		for x := range calendar.Resources {
			for _, v := range [...]int64{n.Needs[x], n.Disk[x]} {
				if v < 0 || v > amountMax {
					return fmt.Errorf("%w: node %s wants %d, want 0-%d", ErrInvalid, n.Name, v, int64(amountMax))
				}
			}
		}
	}
	return nil
}

// identifiers returns what the request needs of IdentifiersHost.
func (r *Request) identifiers() calendar.Amounts {
	return calendar.Amounts{calendar.Units: int64(r.Clusters)}
}

// need returns what the node needs of a host of a class: for itself, or for its volume.
func (n *NodeRequest) need(c class) (*calendar.Amounts, []calendar.Count) {
	if c == storage {
		return &n.Disk, nil
	}
	return &n.Needs, n.Kinds
}

func (n *NodeRequest) pin(c class) string {
	if c == storage {
		return n.Storage
	}
	if n.Local {
		return cmp.Or(n.Host, n.Storage)
	}
	return n.Host
}

func (n *NodeRequest) class() class {
	if n.Frontend {
		return gateway
	}
	return compute
}

// attempt is one try to place everything.
type attempt struct {
	inv     *Inventory
	r       *Request
	policy  Policy
	rooms   []room      // by host; without meaning where a host has no role
	domains []int       // number of workers of this request, by failure domain
	ranks   []int       // of the failure domains, with Together; see rankDomains
	host    []int       // by node; -1 while it has no host
	storage []int       // the same of its volume
	apart   map[int]int // number of volumes with Apart, by host
	missing []shortage
	only    int  // host for the frontends, -1 for any
	brief   bool // stop at the first shortage
	scratch *scratch
}

// attempt lays all nodes in the order of one policy. It does not change rooms.
func (inv *Inventory) attempt(r *Request, rooms []room, p Policy, only int, brief bool) *attempt {
	a := &attempt{inv: inv, r: r, policy: p, domains: make([]int, inv.domains), only: only, brief: brief,
		host: make([]int, len(r.Nodes)), storage: make([]int, len(r.Nodes)), scratch: scratches.Get().(*scratch)}
	a.scratch.rooms = append(a.scratch.rooms[:0], rooms...)
	a.rooms = a.scratch.rooms
	a.takeIdentifiers()
	for _, t := range r.tasks() {
		if brief && len(a.missing) > 0 {
			break
		}
		a.lay(t)
	}
	a.drawToHomes()
	return a
}

func (a *attempt) takeIdentifiers() {
	if a.r.Clusters == 0 || a.inv.pool < 0 {
		return
	}
	h := &a.inv.hosts[a.inv.pool]
	need := a.r.identifiers()
	free := a.inv.free(a.inv.pool, calendar.Instant(a.r.From), calendar.Instant(a.r.Until))
	if h.Unusable != "" || !calendar.Fits(need, free) {
		a.miss(shortage{task: task{class: identifiers, need: need}, of: 1, short: 1, largest: a.inv.pool}, free)
	}
}

// task is a list of nodes, or of their volumes, that have one shape and are laid together. A pinned
// one is a task by itself.
type task struct {
	class     class
	nodes     []int
	need      calendar.Amounts
	kinds     []calendar.Count
	pin       string // host ID
	diskClass string
	full      bool
	volume    int64 // see NodeRequest.VolumeBytes
	retained  int64 // see NodeRequest.RetainedBytes
	copied    int64 // see NodeRequest.CopiedBytes
}

// task returns the task of some nodes of one shape.
func (r *Request) task(c class, nodes []int) task {
	n := &r.Nodes[nodes[0]]
	need, kinds := n.need(c)
	return task{class: c, nodes: nodes, need: *need, kinds: kinds, pin: n.pin(c), diskClass: n.diskClass(c), volume: n.volume(c), full: c != storage && (r.Full || n.Full),
		retained: r.retained(n, c), copied: min(n.CopiedBytes, need[calendar.Storage])}
}

func (n *NodeRequest) diskClass(c class) string {
	if c != storage {
		return ""
	}
	return n.DiskClass
}

// suits reports whether a host has the class of storage, the size of volumes and the kind of machines that a task wants.
func (a *attempt) suits(t *task, host int) bool {
	h := &a.inv.hosts[host]
	if !a.holds(t, host) {
		return false
	}
	return (t.diskClass == "" || t.diskClass == h.DiskClass) && !(t.full && h.Paravirtual) && (h.NoDisks == "" || t.pin != "" || t.need[calendar.Storage] == 0)
}

// tasks returns all tasks in the order in which they are laid: pinned ones, frontends, workers,
// volumes. Within each of these, large ones come before small ones.
func (r *Request) tasks() []task {
	var free, pinned []task
	nodes := make([]int, 0, 2*len(r.Nodes)) // each node is there once for itself and once for its volume
	for _, c := range []class{gateway, compute, storage} {
		of := func(i int) bool { return c == storage && !r.Nodes[i].Local || c == r.Nodes[i].class() }
		for i := range r.Nodes {
			if r.Nodes[i].pin(c) != "" && of(i) {
				nodes = append(nodes, i)
				pinned = append(pinned, r.task(c, nodes[len(nodes)-1:]))
			}
		}
		start := len(nodes)
		for i := range r.Nodes {
			if of(i) && r.Nodes[i].pin(c) == "" {
				nodes = append(nodes, i)
			}
		}
		free = r.byShape(c, nodes[start:], free)
	}
	return append(pinned, free...)
}

// byShape appends a task for the nodes of each shape, large before small. Nodes that need kinds, full machines or storage
// beyond the slot come before all others, because fewer hosts can carry them.
func (r *Request) byShape(c class, nodes []int, out []task) []task {
	larger := func(x, y int) int {
		xNeed, xKinds := r.Nodes[x].need(c)
		yNeed, yKinds := r.Nodes[y].need(c)
		if xClass, yClass := r.Nodes[x].diskClass(c), r.Nodes[y].diskClass(c); xClass != yClass {
			return cmp.Compare(yClass, xClass)
		}
		if beyond := r.compareStorageBeyond(&r.Nodes[y], &r.Nodes[x], c); beyond != 0 {
			return beyond
		}
		switch kinds := compareKinds(yKinds, xKinds); {
		case kinds != 0:
			return kinds
		case c == storage || r.Nodes[x].Full == r.Nodes[y].Full:
		case r.Nodes[x].Full:
			return -1
		default:
			return 1
		}
		return calendar.Compare(yNeed, xNeed)
	}
	if !slices.IsSortedFunc(nodes, larger) {
		slices.SortStableFunc(nodes, larger)
	}
	for len(nodes) > 0 {
		n := 1
		for n < len(nodes) && larger(nodes[0], nodes[n]) == 0 {
			n++
		}
		out, nodes = append(out, r.task(c, nodes[:n])), nodes[n:]
	}
	return out
}

// lay places the nodes of one task.
func (a *attempt) lay(t task) {
	if t.pin != "" {
		a.layPinned(t)
		return
	}
	all := len(t.nodes)
	t.nodes = a.layApart(t)
	ranking := a.rank(t)
	for n, node := range t.nodes {
		best := ranking.best()
		if best < 0 {
			for _, left := range t.nodes[n:] {
				a.put(t.class, left, -1)
			}
			a.short(t, all, len(t.nodes)-n)
			return
		}
		a.put(t.class, node, best)
		a.take(&t, best)
		ranking.used()
	}
}

func (a *attempt) layPinned(t task) {
	node := t.nodes[0]
	i, known := a.inv.index[t.pin]
	carries := known && a.mayCarry(i, t.class) && a.holds(&t, i)
	if carries && a.fits(&t, i) {
		a.put(t.class, node, i)
		a.take(&t, i)
		return
	}
	a.put(t.class, node, -1)
	s, free := shortage{task: t, of: 1, short: 1, largest: -1}, calendar.Amounts{}
	if known {
		s.largest, free = i, a.rooms[i].free
	}
	a.miss(s, free)
}

// fits reports whether a host and its stocks have room for one node of a task.
func (a *attempt) fits(t *task, host int) bool {
	if !a.rooms[host].free.Covers(&t.need) || len(t.kinds) > 0 && a.inv.timesOfKinds(t.kinds, a.rooms, host, 1) == 0 {
		return false
	}
	return t.need[calendar.Storage] == 0 || a.lackForCopy(t, host) <= 0 && a.lackForRetention(t, host) <= 0
}

// mayCarry reports whether a host is of a class and usable. Nodes that stay do not need a usable
// host. A frontend also stays on a host that is no gateway any more.
func (a *attempt) mayCarry(host int, c class) bool {
	roles := a.inv.roles[host]
	if a.r.Stay {
		roles = rolesOf(&a.inv.hosts[host]) | gateway.role()
	}
	return roles&c.role() != 0
}

// put records the host of a node or of its volume.
func (a *attempt) put(c class, node, host int) {
	switch {
	case c == storage:
		a.storage[node] = host
		a.countApart(node, host)
	case a.r.Nodes[node].Local:
		a.host[node], a.storage[node] = host, host
	default:
		a.host[node] = host
	}
}

// take lowers what a host and its stocks have free, by one node of a task.
func (a *attempt) take(t *task, host int) {
	a.rooms[host].free.Sub(&t.need)
	a.rooms[host].retained += t.retained
	a.rooms[host].copied = max(a.rooms[host].copied, t.copied)
	for _, c := range t.kinds {
		if s, need := a.inv.stocks[c.Kind].of(host), c.Amounts(); s >= 0 {
			a.rooms[s].free.Sub(&need)
		}
	}
	if t.class == compute {
		a.rooms[host].workers++
		a.domains[a.inv.domain[host]]++
	}
}

func (a *attempt) complete() bool { return len(a.missing) == 0 }

func (a *attempt) plan() Plan {
	p := Plan{Nodes: make([]Assigned, len(a.r.Nodes))}
	for i := range a.r.Nodes {
		p.Nodes[i] = Assigned{a.r.Nodes[i].Name, a.inv.hosts[a.host[i]].ID, a.inv.hosts[a.storage[i]].ID}
	}
	return p
}
