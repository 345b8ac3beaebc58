package placement

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"vcn/internal/calendar"
)

// What a host has of a kind is its stock: a pseudo host with a line and a room like any other. A node
// fits on a host if it also fits into the host's stock of each kind that it needs.

// stocksOf returns the pseudo hosts of the stocks of some hosts.
func stocksOf(hosts []Host) (out []Host) {
	for i := range hosts {
		h := &hosts[i]
		for _, c := range h.Kinds {
			out = append(out, Host{ID: c.Kind.StockOf(h.ID), FailureDomain: h.FailureDomain, Capacity: c.Amounts(), Unusable: h.Unusable, stock: c.Kind})
		}
	}
	return out
}

// stocks says for one kind, by host, the index of the host's stock; -1 without one. A stock has its own
// index.
type stocks []int32

// of returns the index of a host's stock; -1 without one.
func (s stocks) of(host int) int {
	if s == nil { // no host has the kind
		return -1
	}
	return int(s[host])
}

// findStocks fills in the stocks of the fleet.
func (f *fleet) findStocks() {
	f.stocks = map[calendar.Kind]stocks{}
	for i := range f.hosts {
		for _, c := range f.hosts[i].Kinds {
			if f.stocks[c.Kind] == nil {
				f.stocks[c.Kind] = slices.Repeat(stocks{-1}, len(f.hosts))
			}
			s := f.index[c.Kind.StockOf(f.hosts[i].ID)]
			f.stocks[c.Kind][i], f.stocks[c.Kind][s] = int32(s), int32(s)
			if c.Kind.IsPool() {
				if f.pools == nil {
					f.pools = make([][]int32, len(f.hosts))
				}
				f.pools[i] = append(f.pools[i], int32(s))
			}
		}
	}
}

// crowdedStep puts a host behind all others in the order.
const crowdedStep = 1 << 24

// crowdsDevices reports whether a node without devices would take cores or memory that a host's free devices need.
// They need the share of the host that they are of their pool.
func (a *attempt) crowdsDevices(t *task, host int) bool {
	if slices.ContainsFunc(t.kinds, func(c calendar.Count) bool { return c.Kind.IsPool() }) {
		return false
	}
	for _, s := range a.inv.pools[host] {
		all, free := a.inv.caps[s][calendar.Units], a.rooms[s].free[calendar.Units]
		for _, r := range [...]calendar.Resource{calendar.Cores, calendar.Memory} {
			if free > 0 && a.rooms[host].free[r]-t.need[r] < a.inv.caps[host][r]*free/all {
				return true
			}
		}
	}
	return false
}

// info returns the words for a resource of a host or a stock.
func (f *fleet) info(host int, r calendar.Resource) calendar.Info {
	if kind := f.hosts[host].stock; kind != "" {
		return kind.Info()
	}
	return r.Info()
}

// timesOfKinds returns how many times kinds fit into the stocks of a host, but no more than most.
func (f *fleet) timesOfKinds(kinds []calendar.Count, rooms []room, host int, most int64) int64 {
	for _, c := range kinds {
		s, need := f.stocks[c.Kind].of(host), c.Amounts()
		if s < 0 {
			return 0
		}
		most = calendar.Times(&need, &rooms[s].free, most)
	}
	return most
}

// checkKinds returns an error unless the node names its kinds in order, each once, and wants some of each.
func (n *NodeRequest) checkKinds() error {
	var before calendar.Kind
	for _, c := range n.Kinds {
		if c.Kind <= before || c.N < 1 || c.N > amountMax {
			return fmt.Errorf("%w: node %s wants %d of kind %q, want 1-%d, and kinds by name, each once", ErrInvalid, n.Name, c.N, c.Kind, int64(amountMax))
		}
		before = c.Kind
	}
	return nil
}

// compareKinds orders lists of kinds. The empty list is the smallest.
func compareKinds(x, y []calendar.Count) int {
	return slices.CompareFunc(x, y, func(a, b calendar.Count) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.N, b.N)) })
}

// ofKinds adds the conditions of the nodes that need kinds. For each kind, the stocks must have enough
// free, and the hosts that have a stock must have room for those nodes. Whether both are free on the
// same hosts, only a plan tells.
func (c *conditions) ofKinds(inv *Inventory, r *Request) {
	var units, nodes map[calendar.Kind]tally
	for i := range r.Nodes {
		n := &r.Nodes[i]
		for _, k := range n.Kinds {
			if units == nil {
				units, nodes = map[calendar.Kind]tally{}, map[calendar.Kind]tally{}
			}
			units[k.Kind] = append(units[k.Kind], counted{k.Amounts(), 1})
			nodes[k.Kind] = append(nodes[k.Kind], counted{n.Needs, 1})
			if n.Host != "" {
				c.pin(inv, k.Kind.StockOf(n.Host), roleStock, k.Amounts())
			}
		}
	}
	if units == nil {
		return
	}
	for _, kind := range slices.Sorted(maps.Keys(units)) {
		only := inv.stocks[kind]
		c.lost = c.lost || only == nil
		c.ofHosts(units[kind].merged(), roleStock, only)
		c.ofHosts(nodes[kind].merged(), roleGateway|roleCompute, only)
	}
}
