package simulate

import (
	"cmp"
	"maps"
	"slices"
)

// group has the jobs of one project, and counts what becomes of them.
type group struct {
	name  string
	jobs  []*Request // by when they come
	asked float64    // core hours
	part  int        // its workers in a split; 0 without one

	waits             []float64 // seconds, of the jobs that have started
	used, usedInTrace float64   // core hours
}

// groupsOf returns the groups by project.
func groupsOf(jobs []Request, order []int) map[string]*group {
	groups := map[string]*group{}
	for _, i := range order {
		j := &jobs[i]
		g := groups[j.project()]
		if g == nil {
			g = &group{name: j.project()}
			groups[g.name] = g
		}
		g.jobs = append(g.jobs, j)
		g.asked += j.coresOfJob() * j.runTime().Hours()
	}
	return groups
}

// largestFirst returns the groups by the core hours of their jobs.
func largestFirst(groups map[string]*group) []*group {
	return slices.SortedFunc(maps.Values(groups), func(a, b *group) int {
		return cmp.Or(cmp.Compare(b.asked, a.asked), cmp.Compare(a.name, b.name))
	})
}

func (g *group) report() Group {
	slices.Sort(g.waits)
	return Group{Name: g.name, Workers: g.part, Jobs: len(g.jobs), Refused: len(g.jobs) - len(g.waits), WaitSeconds: spreadOf(g.waits, 0),
		Used: round(g.used, 2), UsedInTrace: round(g.usedInTrace, 2)}
}
