package placement

import (
	"cmp"
	"slices"
)

// layApart places the volumes of a task that are to lie apart, and returns the nodes that are left.
// All volumes of a task have one size, so as many of them fit as in any other order.
func (a *attempt) layApart(t task) (left []int) {
	if t.class != storage || !slices.ContainsFunc(t.nodes, func(n int) bool { return a.r.Nodes[n].Apart }) {
		return t.nodes
	}
	for _, node := range t.nodes {
		var hosts hostHeap
		if a.r.Nodes[node].Apart {
			hosts = a.candidates(&t)
		}
		if len(hosts) == 0 {
			left = append(left, node)
			continue
		}
		best := slices.MinFunc(hosts, func(x, y key) int {
			return cmp.Or(cmp.Compare(a.apart[int(x.host)], a.apart[int(y.host)]), x.compare(&y))
		})
		a.put(storage, node, int(best.host))
		a.take(&t, int(best.host))
	}
	return left
}

// countApart notes the host of a node's volume, if others are to keep away from it.
func (a *attempt) countApart(node, host int) {
	if !a.r.Nodes[node].Apart {
		return
	}
	if a.apart == nil {
		a.apart = map[int]int{}
	}
	a.apart[host]++
}
