package placement

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"vcn/internal/calendar"
)

// Inventory is a list of hosts with what is booked on them. Many goroutines may ask it at once, but
// none while another calls Add, Remove, SetHosts, SetPauses, SetPolicy, SetReturn or SetSteps. A Clone is another inventory.
type Inventory struct {
	*fleet
	policy   Policy                  // of requests that name none
	returnAt time.Time               // see SetReturn
	lines    []calendar.Line         // by host
	pauses   []Pause                 // whose bookings the lines have
	shared   atomic.Bool             // another inventory has the same slice of lines
	last     atomic.Pointer[lodging] // free amounts of the slots that were planned last
}

// fleet is the hosts, with what questions need of them. It never changes.
type fleet struct {
	hosts       []Host // by ID
	index       map[string]int
	caps        []calendar.Amounts // capacity
	roles       []role             // none if the host is not usable
	domain      []int32            // failure domains, numbered
	domains     int
	stocks      map[calendar.Kind]stocks
	pools       [][]int32 // by host: its stocks of devices; nil if no host has any
	paravirtual bool      // some host is
	anyHolds    int64     // size of the largest volume that each host can make; 0: any
	noDisks     bool      // some host takes no new volume
	competing   bool      // a usable host is both gateway and compute host
	pool        int       // index of the pseudo host of identifiers; -1 without
	whole       *fleet    // the same hosts with their reserves; nil if none has one
	later       *fleet    // the same hosts after those that return have; nil if none does
}

// role says what a host may be used for.
type role uint8

const (
	roleGateway role = 1 << iota
	roleCompute
	roleStorage
	roleStock // the pseudo host of a kind; see kinds.go
)

func newFleet(hosts []Host) *fleet {
	f := &fleet{hosts: byID(hosts, stocksOf(hosts)), pool: -1}
	n := len(f.hosts)
	f.index, f.caps, f.roles, f.domain = make(map[string]int, n), make([]calendar.Amounts, n), make([]role, n), make([]int32, n)
	numbers, reserves := map[string]int32{}, false
	for i := range f.hosts {
		h := &f.hosts[i]
		f.index[h.ID] = i
		f.caps[i], reserves = bounded(h.Capacity), reserves || !h.Reserve.IsZero()
		d, ok := numbers[h.FailureDomain]
		if !ok {
			d = int32(len(numbers))
			numbers[h.FailureDomain] = d
		}
		f.domain[i] = d
		if h.ID == IdentifiersHost {
			f.pool = i
			continue // it has no class
		}
		if h.Unusable == "" {
			f.roles[i] = rolesOf(h)
		}
		f.paravirtual = f.paravirtual || f.hosts[i].Paravirtual
		if h.VolumeBytesMax > 0 {
			f.anyHolds = min(cmp.Or(f.anyHolds, h.VolumeBytesMax), h.VolumeBytesMax)
		}
		f.noDisks = f.noDisks || h.NoDisks != ""
		f.competing = f.competing || f.roles[i]&(roleGateway|roleCompute) == roleGateway|roleCompute
	}
	f.domains = len(numbers)
	f.findStocks()
	f.later = f.afterReturns()
	if reserves {
		whole := slices.Clone(f.hosts)
		for i := range whole {
			h := &whole[i]
			h.Capacity, h.Reserve = h.Capacity.Plus(h.Reserve), calendar.Amounts{}
		}
		f.whole = newFleet(whole)
	}
	return f
}

// byID returns the hosts of some lists in the order of their IDs, and of two with one ID the first. It
// sorts pointers, because hosts are large.
func byID(lists ...[]Host) []Host {
	order := make([]*Host, 0, len(lists[0]))
	for _, list := range lists {
		for i := range list {
			order = append(order, &list[i])
		}
	}
	slices.SortStableFunc(order, func(a, b *Host) int { return cmp.Compare(a.ID, b.ID) })
	order = slices.CompactFunc(order, func(a, b *Host) bool { return a.ID == b.ID })
	out := make([]Host, len(order))
	for i, h := range order {
		out[i] = *h
	}
	return out
}

// amountMax bounds every single amount (1 PiB, or as many cores), so that sums of up to 8 000 of
// them do not overflow.
const amountMax = 1 << 50

// bounded returns a with each amount within 0-amountMax.
func bounded(a calendar.Amounts) calendar.Amounts {
	for r := range a {
		a[r] = min(max(a[r], 0), amountMax)
	}
	return a
}

func rolesOf(h *Host) role {
	var r role
	for c, is := range []bool{h.Gateway, h.Compute, h.Storage, h.stock != ""} {
		if is {
			r |= 1 << c
		}
	}
	return r
}

// New returns an inventory. Bookings of hosts that are not listed hold nothing. Of two hosts with
// one ID the first counts.
func New(hosts []Host, bookings []Booking) *Inventory {
	inv := &Inventory{fleet: newFleet(hosts)}
	inv.lines = make([]calendar.Line, len(inv.hosts))
	inv.Add(bookings...)
	return inv
}

// SetHosts replaces the hosts. Hosts that stay keep their bookings; those of hosts that go are
// forgotten.
func (inv *Inventory) SetHosts(hosts []Host) {
	f := newFleet(hosts)
	lines := make([]calendar.Line, len(f.hosts))
	for i := range f.hosts {
		if old, ok := inv.index[f.hosts[i].ID]; ok {
			lines[i] = inv.lines[old]
		}
	}
	inv.last.Store(nil)
	inv.shared.Store(false)
	inv.fleet, inv.lines = f, lines
}

// SetSteps replaces everything that is booked on one host. The steps must be in order of time, each
// instant once, and the last one should hold nothing, because it lasts for ever. The slice is kept:
// it must not be changed any more. Steps of a host that is not listed are ignored.
func (inv *Inventory) SetSteps(host string, steps []Step) {
	if i, ok := inv.index[host]; ok {
		inv.own()
		inv.lines[i] = calendar.LineOf(steps)
	}
}

// Clone returns a second inventory of the same contents. Changes of either do not show in the
// other. Both share everything until one is changed, which then copies 40 bytes a host.
func (inv *Inventory) Clone() *Inventory {
	inv.shared.Store(true)
	c := &Inventory{fleet: inv.fleet, policy: inv.policy, returnAt: inv.returnAt, lines: inv.lines, pauses: inv.pauses}
	c.shared.Store(true)
	c.last.Store(inv.last.Load())
	return c
}

// WithReserves returns a Clone whose hosts also offer their reserves.
func (inv *Inventory) WithReserves() *Inventory {
	c := inv.Clone()
	if c.whole != nil {
		c.fleet = c.whole
		c.last.Store(nil)
	}
	return c
}

// Without returns a Clone in which nothing new may go to some hosts.
func (inv *Inventory) Without(ids []string) *Inventory {
	c := inv.Clone()
	if len(ids) == 0 {
		return c
	}
	hosts := slices.Clone(inv.hosts)
	for _, id := range ids {
		if i, ok := inv.index[id]; ok {
			hosts[i].Unusable, hosts[i].Returns = cmp.Or(hosts[i].Unusable, "excluded"), false
		}
	}
	c.SetHosts(hosts)
	return c
}

// With returns a Clone in which some hosts are usable.
func (inv *Inventory) With(ids []string) *Inventory {
	c, hosts := inv.Clone(), slices.Clone(inv.hosts)
	for i := range hosts {
		if holder, _ := calendar.HolderOf(hosts[i].ID); slices.Contains(ids, holder) {
			hosts[i].Unusable = ""
		}
	}
	c.SetHosts(hosts)
	return c
}

// SetPolicy sets the policy of requests that name none. It is Spread at first.
func (inv *Inventory) SetPolicy(p Policy) { inv.policy = p }

// own makes sure that no other inventory has the slice of lines. It is called before one of them is
// replaced.
func (inv *Inventory) own() {
	inv.last.Store(nil)
	if inv.shared.Load() {
		inv.lines = slices.Clone(inv.lines)
		inv.shared.Store(false)
	}
}

// Add books more. It copies the steps of each host concerned.
func (inv *Inventory) Add(bookings ...Booking) { inv.change(bookings, true) }

// AddDuring books more in an inventory that is asked only about times within [from, until) from
// then on. It copies only that part of the steps of each host concerned.
func (inv *Inventory) AddDuring(from, until time.Time, bookings ...Booking) {
	inv.own()
	for k := range bookings {
		if i, ok := inv.index[bookings[k].Host]; ok {
			inv.lines[i] = inv.lines[i].During(calendar.Instant(from), calendar.Instant(until))
		}
	}
	inv.Add(bookings...)
}

// Remove takes bookings away that were added. After Add and Remove of the same bookings everything
// is as before.
func (inv *Inventory) Remove(bookings ...Booking) { inv.change(bookings, false) }

// fewMax is the number of bookings up to which change does not look at all hosts.
const fewMax = 64

// change adds bookings or removes them. It gives each host all of its bookings at once.
func (inv *Inventory) change(bookings []Booking, add bool) {
	if len(bookings) == 0 {
		return
	}
	inv.own()
	if len(bookings) <= fewMax {
		inv.changeFew(bookings, add)
		return
	}
	// The bookings are sorted by host with one pass to count and one to place.
	host := make([]int32, len(bookings))
	end := make([]int, len(inv.hosts)+1)
	for k := range bookings {
		host[k] = -1
		if i, ok := inv.index[bookings[k].Host]; ok {
			host[k] = int32(i)
			end[i]++
		}
	}
	sum := 0
	for i, n := range end {
		end[i], sum = sum, sum+n
	}
	sorted := make([]*Booking, sum)
	for k, i := range host {
		if i >= 0 {
			sorted[end[i]] = &bookings[k]
			end[i]++
		}
	}
	from := 0
	for i := range inv.hosts {
		if from < end[i] {
			inv.changeOn(i, sorted[from:end[i]], add)
		}
		from = end[i]
	}
}

// changeFew does the same without looking at all hosts.
func (inv *Inventory) changeFew(bookings []Booking, add bool) {
	var hosts [fewMax]int // index of each booking's host; -1 if it is unknown or done
	for k := range bookings {
		i, ok := inv.index[bookings[k].Host]
		if !ok {
			i = -1
		}
		hosts[k] = i
	}
	var same [fewMax]*Booking
	for k, i := range hosts[:len(bookings)] {
		if i < 0 {
			continue
		}
		n := 0
		for j := k; j < len(bookings); j++ {
			if hosts[j] == i {
				same[n], hosts[j] = &bookings[j], -1
				n++
			}
		}
		inv.changeOn(i, same[:n], add)
	}
}

func (inv *Inventory) changeOn(host int, bookings []*Booking, add bool) {
	if add {
		inv.lines[host] = inv.lines[host].Add(bookings...)
	} else {
		inv.lines[host] = inv.lines[host].Remove(bookings...)
	}
}

// Free returns what a host has free during all of [from, until). Amounts are negative where the
// host is overbooked. ok is false for an unknown host.
func (inv *Inventory) Free(host string, from, until time.Time) (free calendar.Amounts, ok bool) {
	i, ok := inv.index[host]
	if !ok {
		return free, false
	}
	return inv.free(i, calendar.Instant(from), calendar.Instant(until)), true
}

func (inv *Inventory) free(host int, from, until int64) calendar.Amounts {
	return inv.caps[host].Minus(inv.lines[host].Peak(from, until))
}

// Bookings returns what a plan of r holds, in the order of host IDs: one booking of each host and
// stock, and that of the identifiers. Where storage is kept or retained longer than the slot, it has
// bookings of its own.
func (p Plan) Bookings(r Request) []Booking {
	byHost, kept := map[string]*Booking{}, map[string]calendar.Amounts{}
	var retained []Booking
	get := func(id string) *Booking {
		b := byHost[id]
		if b == nil {
			b = &Booking{Host: id, From: r.From, Until: r.Until}
			byHost[id] = b
		}
		return b
	}
	for i, a := range p.Nodes {
		n := &r.Nodes[i]
		needs, disk := n.Needs, n.Disk
		if n.Local {
			disk = needs.Only(calendar.ByDisk)
			needs.Sub(&disk)
		} else if rates := disk.Only(calendar.ByTraffic); !rates.IsZero() { // a disk that is only kept has none
			get(a.Storage).Add(&rates)
			disk.Sub(&rates)
		}
		get(a.Host).Add(&needs)
		for _, c := range n.Kinds {
			b := get(c.Kind.StockOf(a.Host))
			b.Amounts = b.Plus(c.Amounts())
		}
		if bytes := min(n.RetainedBytes, disk[calendar.Storage]); bytes > 0 && r.Retention > 0 {
			disk[calendar.Storage] -= bytes
			retained = append(retained, Booking{Host: a.Storage, From: r.From, Until: r.RetainedUntil(), Amounts: calendar.Amounts{calendar.Storage: bytes}})
		}
		if r.KeepStorage == 0 {
			get(a.Storage).Add(&disk)
		} else {
			kept[a.Storage] = kept[a.Storage].Plus(disk)
		}
	}
	if r.Clusters > 0 {
		get(IdentifiersHost).Amounts = r.identifiers()
	}
	out := make([]Booking, 0, len(byHost))
	for _, b := range byHost {
		out = append(out, *b)
	}
	for id, disks := range kept {
		out = append(out, Booking{Host: id, From: r.From, Until: r.StorageUntil(), Amounts: disks})
	}
	out = append(out, retained...)
	slices.SortFunc(out, func(a, b Booking) int { return cmp.Or(cmp.Compare(a.Host, b.Host), a.Until.Compare(b.Until)) })
	return out
}
