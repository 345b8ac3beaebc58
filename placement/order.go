package placement

import (
	"cmp"

	"vcn/internal/calendar"
)

// class is the kind of host that a thing needs.
type class int

const (
	gateway class = iota
	compute
	storage
	identifiers
)

func (c class) String() string {
	return [...]string{"gateway", "compute", "storage", "identifiers"}[c]
}

func (c class) role() role { return 1 << c }

// key orders hosts; the smallest is the best.
type key struct {
	step    int32 // booked share in 1/32; for Pack in 1/2^20, negated
	domain  int32 // number of workers of this request in its failure domain
	workers int32 // number of workers of this request on it
	host    int32
	share   float64
}

func (k *key) compare(o *key) int {
	switch { // not cmp.Or, which would compare all fields
	case k.step != o.step:
		return cmp.Compare(k.step, o.step)
	case k.domain != o.domain:
		return cmp.Compare(k.domain, o.domain)
	case k.workers != o.workers:
		return cmp.Compare(k.workers, o.workers)
	case k.share != o.share:
		return cmp.Compare(k.share, o.share)
	}
	return cmp.Compare(k.host, o.host)
}

func (a *attempt) keyOf(t *task, host int) key {
	c, s := t.class, a.shareAfter(t, host)
	k := key{step: int32(s * 32), share: s, host: int32(host)}
	if a.packs() {
		// Pack needs finer steps: where holes are to be filled, hosts that differ a little are not
		// alike.
		k.step, k.share = -int32(s*(1<<20)), -s
	}
	if c == compute && a.inv.domains > 1 {
		if k.domain = a.domainKey(int(a.inv.domain[host])); a.ranks != nil {
			k.step = 0 // the domain comes first
		}
	}
	if c == compute && !a.packs() {
		k.workers = int32(a.rooms[host].workers)
	}
	if c != storage && a.inv.pools != nil && a.crowdsDevices(t, host) {
		k.step += crowdedStep
	}
	return k
}

func (a *attempt) packs() bool { return a.policy == Pack || a.policy == Together }

// shareAfter returns the largest share of a host or of its stocks that is booked during the slot, with
// one node of a task on it. Only what the node needs counts.
func (a *attempt) shareAfter(t *task, host int) float64 {
	most := a.shareOf(host, &t.need)
	for _, c := range t.kinds {
		if s, need := a.inv.stocks[c.Kind].of(host), c.Amounts(); s >= 0 {
			most = max(most, a.shareOf(s, &need))
		}
	}
	return most
}

// shareOf returns the same of one host or stock.
func (a *attempt) shareOf(host int, need *calendar.Amounts) float64 {
	total, free, most := &a.inv.caps[host], &a.rooms[host].free, 0.0
	for r := range need {
		if need[r] > 0 {
			if s := share(total[r]-free[r]+need[r], total[r]); s > most {
				most = s
			}
		}
	}
	return most
}

func share(used, total int64) float64 {
	if total <= 0 {
		return 1
	}
	return float64(used) / float64(total)
}

// candidates returns the hosts that have room for one node of a task, in no order. The next call
// overwrites them.
func (a *attempt) candidates(t *task) hostHeap {
	h := sized(a.scratch.keys, len(a.rooms))[:0]
	a.scratch.keys = h
	is := t.class.role()
	for i, r := range a.inv.roles {
		if r&is != 0 && (t.class != gateway || a.only < 0 || a.only == i) && a.suits(t, i) && a.fits(t, i) {
			h = append(h, a.keyOf(t, i))
		}
	}
	return h
}

// ranking returns the best host for each node of a task in turn. A worker laid on a host makes its
// whole failure domain worse, but does not change the order within the domain. So there is one heap
// of hosts for each domain, and one heap of their tops.
type ranking struct {
	a    *attempt
	t    task
	by   []hostHeap // by domain; the keys leave out the count of their domain
	tops hostHeap
}

func (a *attempt) rank(t task) *ranking {
	if a.policy == Together && t.class == compute {
		a.rankDomains(&t)
	}
	r := &ranking{a: a, t: t, by: []hostHeap{a.candidates(&t)}}
	if r.apart() {
		r.split()
	}
	for d, h := range r.by {
		h.order()
		if len(h) > 0 {
			r.tops = append(r.tops, r.top(d))
		}
	}
	r.tops.order()
	return r
}

// apart reports whether failure domains count.
func (r *ranking) apart() bool { return r.t.class == compute && r.a.inv.domains > 1 }

// split cuts the only heap by domain.
func (r *ranking) split() {
	all := r.by[0]
	end := make([]int, r.a.inv.domains)
	for _, k := range all {
		end[r.a.inv.domain[k.host]]++
	}
	sum := 0
	for d, n := range end {
		end[d], sum = sum, sum+n
	}
	sorted := sized(r.a.scratch.sorted, len(all))
	r.a.scratch.sorted = sorted
	for _, k := range all {
		d := r.a.inv.domain[k.host]
		k.domain = 0
		sorted[end[d]] = k
		end[d]++
	}
	r.by = make([]hostHeap, len(end))
	from := 0
	for d, to := range end {
		r.by[d] = sorted[from:to:to]
		from = to
	}
}

// top returns the best key of a domain, with the count of the domain.
func (r *ranking) top(domain int) key {
	k := r.by[domain][0]
	if r.apart() {
		k.domain = r.a.domainKey(domain)
	}
	return k
}

// best returns the best host; -1 if none has room.
func (r *ranking) best() int {
	if len(r.tops) == 0 {
		return -1
	}
	return int(r.tops[0].host)
}

// used moves the best host to its new place in the order, after a node was laid on it.
func (r *ranking) used() {
	host, d := int(r.tops[0].host), 0
	if r.apart() {
		d = int(r.a.inv.domain[host])
	}
	h := &r.by[d]
	if r.a.fits(&r.t, host) {
		(*h)[0] = r.a.keyOf(&r.t, host)
		if r.apart() {
			(*h)[0].domain = 0
		}
		h.down(0)
	} else {
		h.pop()
	}
	if len(*h) == 0 {
		r.tops.pop()
		return
	}
	r.tops[0] = r.top(d)
	r.tops.down(0)
}

// hostHeap is a binary heap, best host first. container/heap would call the comparison through an
// interface, which costs more than the comparison itself.
type hostHeap []key

func (h hostHeap) order() {
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.down(i)
	}
}

func (h hostHeap) down(i int) {
	for {
		c := 2*i + 1
		if c >= len(h) {
			return
		}
		if c+1 < len(h) && h[c+1].compare(&h[c]) < 0 {
			c++
		}
		if h[i].compare(&h[c]) <= 0 {
			return
		}
		h[i], h[c] = h[c], h[i]
		i = c
	}
}

func (h *hostHeap) pop() {
	last := len(*h) - 1
	(*h)[0] = (*h)[last]
	*h = (*h)[:last]
	h.down(0)
}
