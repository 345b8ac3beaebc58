package slurmqueue

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"vcn/internal/hostlist"
	"vcn/internal/jobqueue"
)

// share is what a job takes of each of some workers.
type share struct {
	tasks, cpus, memoryMiB int
	gres                   map[string]int
}

// part is some workers of a job that all get the same share. Most jobs have one part.
type part struct {
	workers int
	share
	on   []*worker // that can take the share
	with []string  // that must be among them
}

// fitter finds the workers of one partition on which a request can run.
type fitter struct {
	*request
	partition partition
}

// fit returns the parts of the job on the fewest workers, or nil if it does not fit the candidates.
func (f fitter) fit(candidates []*worker, counts []featureCount) []part {
	most := min(len(candidates), cmp.Or(f.maxNodes, nodesMax), cmp.Or(f.partition.maxNodes, nodesMax))
	least := max(f.minNodes, f.partition.minNodes)
	counted := 0
	for _, c := range counts {
		counted += c.workers
	}
	if len(f.required) > least { // --nodelist names more workers than --nodes asks for, and Slurm chooses among them
		candidates = selectWorkers(candidates, func(w *worker) bool { return f.required[w.name] })
		chosen := *f.request
		chosen.required = nil
		return fitter{&chosen, f.partition}.fit(candidates, counts)
	}
	for workers := max(least, counted); workers <= most; workers++ {
		if even, ok := f.fitEvenly(candidates, workers); ok {
			if parts := splitByFeatures(even, counts); parts != nil {
				return parts
			}
		} else if parts := f.fitUnevenly(candidates, workers); parts != nil && len(counts) == 0 {
			return parts
		}
	}
	return nil
}

// shareOf returns what a worker gets that has some of the job's CPUs, when the job has so many workers.
func (f fitter) shareOf(cpus, workers int) share {
	s := share{tasks: divideUp(f.tasks*cpus, max(f.cpus, cpus)), gres: maps.Clone(f.gresPerNode)}
	for name, count := range f.gresPerSocket {
		s.gres[name] += count * max(f.sockets, 1)
	}
	for name, count := range f.gresPerTask {
		s.gres[name] = max(s.gres[name], count*s.tasks)
	}
	for name, count := range f.gresPerJob {
		s.gres[name] = max(s.gres[name], divideUp(count, workers))
	}
	gpus, _ := s.gpus()
	s.cpus = max(cpus, f.minCPUs, gpus*f.cpusPerGPU)
	s.memoryMiB = f.memoryPerNode + s.cpus*f.memoryPerCPU + gpus*f.memoryPerGPU
	return s
}

// gpus returns the number of GPUs, and their pool if the job names just one.
func (s share) gpus() (count int, pool string) {
	var pools []string
	for name, n := range s.gres {
		if kind, pool, _ := strings.Cut(name, ":"); kind == "gpu" {
			count, pools = count+n, append(pools, pool)
		}
	}
	if len(pools) != 1 {
		return count, ""
	}
	return count, pools[0]
}

// allocatedCPUs returns the CPUs that Slurm gives for a share. It gives whole cores.
func (f fitter) allocatedCPUs(w *worker, s share) int {
	cores := divideUp(s.cpus, min(cmp.Or(f.threads, w.threads), w.threads))
	if f.tasksPerCore > 0 {
		cores = max(cores, divideUp(s.tasks, f.tasksPerCore))
	}
	return cores * w.threads
}

func (f fitter) takes(w *worker, s share) bool {
	for name, count := range s.gres {
		if w.gres[name] < count {
			return false
		}
	}
	if f.tasksPerSocket > 0 && s.tasks > w.sockets*f.tasksPerSocket {
		return false
	}
	cpus := min(w.cpus, cmp.Or(f.partition.maxCPUsPerNode, w.cpus))
	return f.allocatedCPUs(w, s) <= cpus && s.memoryMiB <= w.memoryMiB
}

// evenShare returns the share of each worker if all get the same number of whole tasks.
func (f fitter) evenShare(workers int) share {
	return f.shareOf(divideUp(divideUp(f.cpus, f.cpusPerTask), workers)*f.cpusPerTask, workers)
}

func (f fitter) fitEvenly(candidates []*worker, workers int) (part, bool) {
	p := part{workers: workers, share: f.evenShare(workers)}
	p.on = selectWorkers(candidates, func(w *worker) bool { return f.takes(w, p.share) })
	if f.contiguous && workers > 1 {
		p.on = f.adjacent(p.on, workers)
	}
	p.with = workerNames(selectWorkers(p.on, func(w *worker) bool { return f.required[w.name] }))
	return p, len(p.on) >= workers && len(p.with) == len(f.required)
}

// adjacent returns the first workers that follow each other and include the required ones, for --contiguous. It prefers
// workers without jobs.
func (f fitter) adjacent(all []*worker, workers int) (first []*worker) {
	for i := 0; i+workers <= len(all); i++ {
		run := all[i : i+workers]
		required := selectWorkers(run, func(w *worker) bool { return f.required[w.name] })
		switch {
		case run[workers-1].index-run[0].index >= workers, len(required) < len(f.required):
		case !slices.ContainsFunc(run, (*worker).hasJob):
			return run
		case first == nil:
			first = run
		}
	}
	return first
}

// fitUnevenly is for a job that needs workers of different sizes together. It takes the required workers, and then the
// largest ones.
func (f fitter) fitUnevenly(candidates []*worker, workers int) (parts []part) {
	if workers == 1 || f.contiguous {
		return nil
	}
	rank := func(w *worker) int {
		if f.required[w.name] {
			return nodesMax + w.cpus
		}
		return w.cpus
	}
	bySize := selectWorkers(candidates, func(w *worker) bool { return f.takes(w, f.shareOf(f.cpusPerTask, workers)) })
	slices.SortStableFunc(bySize, func(a, b *worker) int { return rank(b) - rank(a) })
	if len(bySize) < workers {
		return nil
	}
	tasksLeft, named := divideUp(f.cpus, f.cpusPerTask), 0
	for i, w := range bySize[:workers] {
		tasks := max(min(tasksLeft-(workers-i-1), w.cpus/f.cpusPerTask), 1) // each further worker needs a task
		for !f.takes(w, f.shareOf(tasks*f.cpusPerTask, workers)) {
			tasks--
		}
		tasksLeft -= tasks
		s := f.shareOf(tasks*f.cpusPerTask, workers)
		if len(parts) == 0 || parts[len(parts)-1].cpus != s.cpus {
			parts = append(parts, part{share: s})
		}
		last := &parts[len(parts)-1]
		if last.workers++; f.required[w.name] {
			last.with, named = append(last.with, w.name), named+1
		}
	}
	if tasksLeft > 0 || named < len(f.required) {
		return nil
	}
	for i := range parts {
		parts[i].on = selectWorkers(candidates, func(w *worker) bool { return f.takes(w, parts[i].share) })
	}
	return parts
}

// splitByFeatures makes a part of each count in a constraint. It returns nil if too few workers have a feature.
func splitByFeatures(rest part, counts []featureCount) (parts []part) {
	for _, c := range counts {
		p := part{workers: c.workers, share: rest.share}
		p.on = selectWorkers(rest.on, func(w *worker) bool { return matches(c.expression, w.features) })
		if len(p.on) < p.workers {
			return nil
		}
		for _, w := range p.on {
			if i := slices.Index(rest.with, w.name); i >= 0 && len(p.with) < p.workers {
				p.with, rest.with = append(p.with, w.name), slices.Delete(slices.Clone(rest.with), i, i+1)
			}
		}
		parts, rest.workers = append(parts, p), rest.workers-p.workers
	}
	if rest.workers > 0 {
		parts = append(parts, rest)
	}
	return parts
}

// need describes a part to the planner. It names workers only if the figures alone would allow others.
func (s *Snapshot) need(f fitter, p part) jobqueue.Need {
	n := jobqueue.Need{Workers: p.workers, Cores: p.cpus, MemoryMiB: s.wholeMemory(p.memoryMiB), With: hostlist.Fold(p.with)}
	n.GPUs, n.Pool = p.gpus()
	if len(p.on) > 0 {
		fewest := slices.MinFunc(p.on, func(a, b *worker) int { return f.allocatedCPUs(a, p.share) - f.allocatedCPUs(b, p.share) })
		n.Cores = f.allocatedCPUs(fewest, p.share)
		if f.exclusive || f.partition.exclusive {
			n.Cores = 0
		}
	}
	if len(p.on) < len(s.largeEnough(n, p.memoryMiB)) {
		n.On = hostlist.Fold(workerNames(p.on))
	}
	return n
}

// largeEnough returns the workers that the planner would take for a need which names none.
func (s *Snapshot) largeEnough(n jobqueue.Need, memoryMiB int) []*worker {
	gres := strings.TrimSuffix("gpu:"+n.Pool, ":")
	return selectWorkers(s.workers, func(w *worker) bool { return w.cpus >= n.Cores && w.memoryMiB >= memoryMiB && w.gres[gres] >= n.GPUs })
}

// wholeMemory turns the MiB of a job into its part of the whole memory of the smallest worker that can take it. The result
// is larger than each worker that cannot.
func (s *Snapshot) wholeMemory(memoryMiB int) int {
	least := 0
	for _, whole := range slices.Sorted(maps.Keys(s.memoryOfSize)) {
		if forJobs := s.memoryOfSize[whole]; forJobs >= memoryMiB {
			return max(least, memoryMiB*whole/forJobs)
		}
		least = whole + 1
	}
	return max(least, memoryMiB)
}

func selectWorkers(all []*worker, chosen func(*worker) bool) (some []*worker) {
	for _, w := range all {
		if chosen(w) {
			some = append(some, w)
		}
	}
	return some
}

func workerNames(workers []*worker) (all []string) {
	for _, w := range workers {
		all = append(all, w.name)
	}
	return all
}
