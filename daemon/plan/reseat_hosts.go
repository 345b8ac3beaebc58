package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// none reports whether nothing of some amounts is needed.
func none(a calendar.Amounts) bool { return calendar.Fits(a, calendar.Amounts{}) }

// need is a need for amounts of a host for a time. Storage has needs of its own.
type need struct {
	calendar.Amounts
	from, until time.Time
}

// lack returns the amounts that a host lacks for a need, at the worst instant.
func (n need) lack(inv *placement.Inventory, host string) calendar.Amounts {
	free, _ := inv.Free(host, n.from, n.until)
	return calendar.Lack(n.Amounts, free)
}

// pinnedNeeds returns a request's needs by host, for the hosts that it is pinned to.
func pinnedNeeds(q placement.Request) map[string][]need {
	nodes, disks := map[string]calendar.Amounts{}, map[string]calendar.Amounts{}
	for i := range q.Nodes {
		n := &q.Nodes[i]
		nodes[n.Host] = nodes[n.Host].Plus(n.Needs)
		disks[n.Storage] = disks[n.Storage].Plus(n.Disk)
		for _, c := range n.Kinds {
			if stock := c.Kind.StockOf(n.Host); n.Host != "" {
				nodes[stock] = nodes[stock].Plus(c.Amounts())
			}
		}
	}
	out := map[string][]need{}
	for host, a := range nodes {
		out[host] = append(out[host], need{a, q.From, q.Until})
	}
	for host, d := range disks {
		out[host] = append(out[host], need{d, q.From, q.StorageUntil()})
	}
	for i := range q.Nodes {
		if n := &q.Nodes[i]; n.RetainedBytes > 0 && q.Retention > 0 {
			out[n.Storage] = append(out[n.Storage], need{model.DiskNeeds(n.RetainedBytes), q.StorageUntil(), q.RetainedUntil()})
		}
	}
	delete(out, "")
	return out
}

// pinnedNeeds adds the bridge to the pinned needs of a request.
func (s *moveSearch) pinnedNeeds(q placement.Request) map[string][]need {
	out := pinnedNeeds(q)
	for i := range s.want.bridge {
		b := &s.want.bridge[i]
		out[b.Host] = append(out[b.Host], need{b.Amounts, b.From, b.Until})
	}
	return out
}

// choose returns the promises that have to leave a host so that needs fit there. If they fit already,
// it returns none. It goes from instant to instant, and takes the promises that free most of the lack.
// ok is false if that is not enough, or if it takes too many promises.
func (s *moveSearch) choose(inv *placement.Inventory, host string, needs []need) (out []*movable, ok bool) {
	if !slices.ContainsFunc(needs, func(n need) bool { return !none(n.lack(inv, host)) }) {
		return nil, true
	}
	here := s.staying(host)
	at := instants(needs, here)
	for i := range at[:len(at)-1] {
		now := need{from: at[i], until: at[i+1]}
		for _, n := range needs {
			if !n.from.After(at[i]) && n.until.After(at[i]) {
				now.Amounts = now.Plus(n.Amounts)
			}
		}
		lack := now.lack(inv, host)
		if none(lack) {
			continue
		}
		held := heldAt(here, at[i])
		for _, b := range held {
			if slices.Contains(out, b.promise) {
				lack = lack.Minus(b.Amounts)
			}
		}
		for !none(lack) {
			p := relief(held, out, lack)
			if p == nil || len(out) == s.limits.moves {
				return nil, false
			}
			out = append(out, p)
			lack = lack.Minus(holds(held, p))
		}
	}
	return out, true
}

// instants returns the times at which needs or bookings begin or end, in order, from the first need
// to the last. In between neither changes.
func instants(needs []need, here []movableBooking) []time.Time {
	from, until := needs[0].from, needs[0].until
	var out []time.Time
	for _, n := range needs {
		from, until = earliest(from, n.from), latest(until, n.until)
		out = append(out, n.from, n.until)
	}
	for _, b := range here {
		for _, t := range []time.Time{b.From, b.Until} {
			if t.After(from) && t.Before(until) {
				out = append(out, t)
			}
		}
	}
	slices.SortFunc(out, time.Time.Compare)
	return slices.CompactFunc(out, time.Time.Equal)
}

// heldAt returns those of some bookings that hold something at an instant.
func heldAt(here []movableBooking, at time.Time) (held []*movableBooking) {
	for i := range here {
		if b := &here[i]; !b.From.After(at) && b.Until.After(at) {
			held = append(held, b)
		}
	}
	return held
}

// holds returns a promise's part of some bookings.
func holds(held []*movableBooking, p *movable) calendar.Amounts {
	var sum calendar.Amounts
	for _, b := range held {
		if b.promise == p {
			sum = sum.Plus(b.Amounts)
		}
	}
	return sum
}

// relief returns the promise whose bookings free most of a lack. If several free as much, it
// returns the promise that stays longest, then the smallest. It leaves out the promises in out.
func relief(held []*movableBooking, out []*movable, lack calendar.Amounts) *movable {
	var best *movable
	var most float64
	var until time.Time
	for _, b := range held {
		if slices.Contains(out, b.promise) {
			continue
		}
		freed := 0.0 // sum of the freed shares of the lack
		has := holds(held, b.promise)
		for r := range calendar.Resources {
			if short := lack[r]; short > 0 {
				freed += float64(min(has[r], short)) / float64(short)
			}
		}
		if freed == 0 {
			continue
		}
		if best == nil || cmp.Or(cmp.Compare(most, freed), until.Compare(b.Until), cmp.Compare(len(b.promise.r.Nodes), len(best.r.Nodes))) < 0 {
			best, most, until = b.promise, freed, b.Until
		}
	}
	return best
}

// nearHost is a host that lacks little to carry one more node.
type nearHost struct {
	host    string
	need    need    // of all nodes that it could then carry
	missing float64 // largest missing share of any resource
}

// near returns the hosts that lack least to carry one more of the nodes that are short.
func (s *moveSearch) near(inv *placement.Inventory, q placement.Request, short placement.Shortage) []nearHost {
	if s.hosts == nil {
		s.hosts = placeHosts(s.v)
	}
	shape, until := shapeOf(q, short)
	kind := kindOf(q, short)
	if kind.N > 0 {
		shape = kind.Amounts()
	}
	if none(shape) {
		return nil
	}
	out := make([]nearHost, 0, len(s.hosts))
	for i := range s.hosts {
		h := &s.hosts[i]
		if !inv.Usable(h.ID) || !serves(h, short.Class) {
			continue
		}
		id, capacity := h.ID, h.Capacity
		if kind.N > 0 {
			at := slices.IndexFunc(h.Kinds, func(c calendar.Count) bool { return c.Kind == kind.Kind })
			if at < 0 {
				continue
			}
			id, capacity = kind.Kind.StockOf(h.ID), h.Kinds[at].Amounts()
		}
		free, ok := inv.Free(id, q.From, until)
		if !ok {
			continue
		}
		k := nearHost{host: id, need: need{shape, q.From, until}}
		for calendar.Fits(k.need.Amounts, free) { // one node more than fit now
			k.need.Amounts = k.need.Plus(shape)
		}
		fits := calendar.Fits(k.need.Amounts, capacity)
		lack := calendar.Lack(k.need.Amounts, free)
		for r := range calendar.Resources {
			if short := lack[r]; short > 0 {
				k.missing = max(k.missing, float64(short)/float64(capacity[r]))
			}
		}
		if fits {
			out = append(out, k)
		}
	}
	slices.SortFunc(out, func(a, b nearHost) int { return cmp.Or(cmp.Compare(a.missing, b.missing), cmp.Compare(a.host, b.host)) })
	return out[:min(len(out), moveHostsMax)]
}

// kindOf returns what one node needs of the kind that is short. It is zero if something else is short, or a label:
// no move brings that.
func kindOf(q placement.Request, short placement.Shortage) calendar.Count {
	for i := range q.Nodes {
		for _, c := range q.Nodes[i].Kinds {
			if c.Kind.Info() == short.Resource && !short.Resource.Label {
				return c
			}
		}
	}
	return calendar.Count{}
}

func serves(h *placement.Host, class string) bool {
	switch api.Class(class) {
	case api.ClassGateway:
		return h.Gateway
	case api.ClassCompute:
		return h.Compute
	case api.ClassStorage:
		return h.Storage
	}
	return false
}

// shapeOf returns the amounts for one of the nodes that are short, and the end of their need. Of several
// shapes it takes the shape with as many nodes as the shortage names, or else the largest.
func shapeOf(q placement.Request, short placement.Shortage) (calendar.Amounts, time.Time) {
	count := map[calendar.Amounts]int{}
	var order []calendar.Amounts
	disk := short.Class == string(api.ClassStorage)
	for i := range q.Nodes {
		n := &q.Nodes[i]
		a, pin := n.Needs, n.Host
		if disk {
			a, pin = n.Disk, n.Storage
		} else if n.Frontend != (short.Class == string(api.ClassGateway)) {
			continue
		}
		if pin != "" {
			continue
		}
		if count[a] == 0 {
			order = append(order, a)
		}
		count[a]++
	}
	until := q.Until
	if disk {
		until = q.StorageUntil()
	}
	if disk && !short.At.Before(until) { // the shortage is in the undelete period of the homes
		until = q.RetainedUntil()
	}
	var best calendar.Amounts
	for _, a := range order {
		if count[a] == short.Of {
			return a, until
		}
		if calendar.Compare(&a, &best) > 0 {
			best = a
		}
	}
	return best, until
}
