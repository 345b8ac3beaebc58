package placement

import (
	"cmp"
	"slices"

	"vcn/internal/calendar"
)

// rankDomains orders the failure domains for a task of the policy Together. Those come first that have workers of
// the request already. Then comes the smallest that can hold all workers that are left, so that large ones stay
// whole. If none can, the largest comes first.
func (a *attempt) rankDomains(t *task) {
	room, left := make([]int64, a.inv.domains), int64(0)
	for i, r := range a.inv.roles {
		if r&roleCompute != 0 {
			room[a.inv.domain[i]] += calendar.Times(&t.need, &a.rooms[i].free, a.inv.timesOfKinds(t.kinds, a.rooms, i, NodesMax))
		}
	}
	for i := range a.r.Nodes {
		if !a.r.Nodes[i].Frontend {
			left++
		}
	}
	order := make([]int, len(room))
	for d, n := range a.domains {
		order[d], left = d, left-int64(n)
	}
	// A domain that holds all has a smaller cost than any that does not.
	cost := func(d int) int64 {
		if room[d] >= left {
			return room[d] - amountMax
		}
		return -room[d]
	}
	slices.SortStableFunc(order, func(x, y int) int {
		return cmp.Or(cmp.Compare(a.domains[y], a.domains[x]), cmp.Compare(cost(x), cost(y)))
	})
	a.ranks = make([]int, len(order))
	for rank, d := range order {
		a.ranks[d] = rank
	}
}

// domainKey returns the place of a failure domain in the order of hosts. The smallest is the best.
func (a *attempt) domainKey(domain int) int32 {
	if a.ranks != nil {
		return int32(a.ranks[domain])
	}
	return int32(a.domains[domain])
}
