package autoscale

import (
	"math"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/hostlist"
	"vcn/internal/jobqueue"
)

// demand is a jobqueue.Need in the form in which it is matched to workers.
type demand struct {
	parts   []component
	workers int // of all components
}

// component is a part of a job that runs on workers of its own. An ordinary job has one.
type component struct {
	jobqueue.Need
	on, with map[string]bool // on is nil if any worker will do
}

// componentSet has one bit for each component of a job.
type componentSet uint32

func (s componentSet) has(i int) bool { return s&(1<<i) != 0 }

// demand returns a need with its lists expanded.
func (r *round) demand(need jobqueue.Need) *demand {
	if d := r.demands[need]; d != nil {
		return d
	}
	d := &demand{workers: need.AllWorkers()}
	for _, n := range need.Components() {
		c := component{Need: n, on: nameSet(n.On), with: nameSet(n.With)}
		if len(c.with) >= c.Workers {
			c.on = c.with
		}
		if len(c.with) > c.Workers { // the scheduler chooses among them
			c.with = nil
		}
		d.parts = append(d.parts, c)
	}
	r.demands[need] = d
	return d
}

func nameSet(list string) map[string]bool {
	if list == "" {
		return nil
	}
	names, _ := hostlist.Expand(list, math.MaxInt32) // jobqueue has checked and bounded it
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}

// isPlain reports whether a need has one component, and names no workers.
func isPlain(need jobqueue.Need) bool { return need.On+need.With+need.Others == "" }

// longestLimit returns the longest time limit of a job's components in seconds. It is 0 if one has none.
func longestLimit(need jobqueue.Need) (seconds int) {
	for _, c := range need.Components() {
		if c.Seconds == 0 {
			return 0
		}
		seconds = max(seconds, c.Seconds)
	}
	return seconds
}

// fits returns the components that can run on a worker.
func (d *demand) fits(name string, size workerSize) (set componentSet) {
	for i, c := range d.parts {
		if (c.on == nil || c.on[name]) && size.takes(c.Need) > 0 {
			set |= 1 << i
		}
	}
	return set
}

// suits reports whether a worker could run a part of the job if it were empty.
func (d *demand) suits(w *worker) bool { return d.fits(w.node.Name, w.whole) != 0 }

// mayUse reports whether some worker of a group could run a part of the job.
func (d *demand) mayUse(g api.WorkerGroup) bool {
	size := sizeOfGroup(g)
	return slices.ContainsFunc(d.parts, func(c component) bool { return size.takes(c.Need) > 0 && c.allowsGroup(g.Name) })
}

func (c component) allowsGroup(group string) bool {
	for name := range c.on {
		if strings.TrimRight(name, "0123456789") == group+"-" {
			return true
		}
	}
	return c.on == nil
}

func (d *demand) needsGPUs() bool {
	return slices.ContainsFunc(d.parts, func(c component) bool { return c.GPUs > 0 })
}

// candidate is a worker that exists or could be started.
type candidate struct {
	name  string
	fits  componentSet // in its free part
	index int          // in the roster, or notStarted
	group int          // among those that may grow, if it is not started
}

const notStarted = -1

// matching gives each component of one job its workers. It is a bipartite matching by augmenting paths.
type matching struct {
	d      *demand
	named  [][]*candidate // by component: the workers that it must have
	chosen [][]*candidate // by component: the others
	room   []int          // by group: how many more workers may be started
	size   int
}

// match returns the workers of one job by component, or nil if the candidates are too few. It prefers earlier
// candidates. room says how many workers of each group may be started.
func (d *demand) match(candidates []*candidate, room []int) [][]*candidate {
	m := matching{d: d, named: make([][]*candidate, len(d.parts)), chosen: make([][]*candidate, len(d.parts)), room: slices.Clone(room)}
	taken, ok := m.takeNamed(candidates)
	if !ok {
		return nil
	}
	var full componentSet // no path leads from these to a component that lacks workers
	for _, c := range candidates {
		if m.size == d.workers {
			break
		}
		if visited := full; !taken[c] && m.mayTake(c) {
			if m.augment(c, &visited) {
				m.count(c)
			} else {
				full = visited
			}
		}
	}
	if m.size < d.workers {
		return nil
	}
	for i := range m.chosen {
		m.chosen[i] = append(m.chosen[i], m.named[i]...)
	}
	return m.chosen
}

// takeNamed gives each component the workers that it names. ok is false if one of them cannot be had.
func (m *matching) takeNamed(candidates []*candidate) (taken map[*candidate]bool, ok bool) {
	taken = map[*candidate]bool{}
	for i, part := range m.d.parts {
		if len(part.with) == 0 {
			continue
		}
		for _, c := range candidates {
			if part.with[c.name] && c.fits.has(i) && !taken[c] && m.mayTake(c) {
				taken[c], m.named[i] = true, append(m.named[i], c)
				m.count(c)
			}
		}
		if len(m.named[i]) < len(part.with) {
			return nil, false
		}
	}
	return taken, true
}

func (m *matching) mayTake(c *candidate) bool { return c.index != notStarted || m.room[c.group] > 0 }

func (m *matching) count(c *candidate) {
	if m.size++; c.index == notStarted {
		m.room[c.group]--
	}
}

// augment gives a candidate to a component. It may move other workers to further components for that.
func (m *matching) augment(c *candidate, visited *componentSet) bool {
	for i, part := range m.d.parts {
		if c.fits.has(i) && len(m.named[i])+len(m.chosen[i]) < part.Workers {
			m.chosen[i] = append(m.chosen[i], c)
			return true
		}
	}
	for i := range m.d.parts {
		if !c.fits.has(i) || visited.has(i) {
			continue
		}
		*visited |= 1 << i
		for k, other := range m.chosen[i] {
			if m.augment(other, visited) {
				m.chosen[i][k] = c
				return true
			}
		}
	}
	return false
}
