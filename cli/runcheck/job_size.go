package runcheck

import (
	"cmp"
	"slices"
	"sort"

	"vcn/api"
	"vcn/internal/jobmemory"
)

// jobSize is what a job needs, at least. Sizes are in MiB.
type jobSize struct {
	nodesMin, nodesMax int
	tasks              int
	tasksPerNodeMin    int
	tasksPerNodeMax    int
	cpusPerTask        int

	memory, memoryPerCPU, disk int

	pool                           string // of its GPUs; empty for any
	gpus, gpusPerNode, gpusPerTask int

	offered memoryRule // of its cluster
}

// memoryRule returns the MiB that Slurm offers of a worker's MiB.
type memoryRule func(workerMiB int) int

// memoryRuleOf returns the rule of a run's version of Slurm's roll. If that is not known, it is the one that warns less.
func memoryRuleOf(r Run) memoryRule {
	oldRolls := []string{"slurm@1.1", "slurm@1.2", "slurm@1.3", "slurm@1.4", "slurm@1.5"}
	if slices.ContainsFunc(slices.Concat(r.Rolls, r.Spec.AllRolls()), func(id string) bool { return slices.Contains(oldRolls, id) }) {
		return jobmemory.OfferedByOldRolls
	}
	return jobmemory.Offered
}

func sizeOf(o options, offered memoryRule) jobSize {
	j := jobSize{
		offered:         offered,
		tasks:           parseCount(o["ntasks"].value),
		tasksPerNodeMin: 1,
		tasksPerNodeMax: api.CPUsMax,
		cpusPerTask:     max(parseCount(o["cpus-per-task"].value), 1),
		memory:          parseMiB(o["mem"].value),
		memoryPerCPU:    parseMiB(o["mem-per-cpu"].value),
		disk:            parseMiB(o["tmp"].value),
	}
	j.nodesMin, j.nodesMax = parseNodes(o["nodes"].value)
	j.nodesMin, j.nodesMax = max(j.nodesMin, 1), cmp.Or(j.nodesMax, api.WorkersMax)
	if o.has("ntasks") { // Slurm takes no more nodes than tasks
		j.nodesMin = min(j.nodesMin, max(j.tasks, 1))
	}
	switch perNode := parseCount(o["ntasks-per-node"].value); {
	case o.has("overcommit"):
		j.tasks, j.cpusPerTask = 0, 1
	case perNode == 0:
	case o.has("ntasks"): // it takes precedence
		j.tasksPerNodeMax = max(perNode, ceilDiv(j.tasks, j.nodesMax))
	default:
		j.tasksPerNodeMin = perNode
	}
	j.tasks = max(j.tasks, j.nodesMin*j.tasksPerNodeMin)

	count := func(pool string, n int) int {
		j.pool = cmp.Or(j.pool, pool)
		return n
	}
	j.gpusPerNode = max(count(parseGres(o["gres"].value)), count(parseGPUs(o["gpus-per-node"].value)), count(parseGPUs(o["gpus-per-socket"].value)))
	j.gpusPerTask = count(parseGPUs(o["gpus-per-task"].value))
	j.gpus = count(parseGPUs(o["gpus"].value))
	return j
}

// memoryForJobs returns the MiB that Slurm offers of a worker's memory.
func (j jobSize) memoryForJobs(memory api.Quantity) int { return j.offered(int(memory / api.MiB)) }

// workerMemoryFor returns the fewest whole GiB of which Slurm offers some MiB.
func (j jobSize) workerMemoryFor(mib int) api.Quantity {
	return api.Quantity(sort.Search(gibMax, func(gib int) bool { return j.memoryForJobs(api.Quantity(gib)*api.GiB) >= mib })) * api.GiB
}

// gpusOf counts the devices of a worker that the job may take. Only hosts know which pools are GPUs.
func (j jobSize) gpusOf(g api.WorkerGroup) (n int) {
	for pool, count := range g.Devices.All() {
		if j.pool == "" || j.pool == pool {
			n += count
		}
	}
	return n
}

// tasksOn returns how many tasks of the job a worker can take.
func (j jobSize) tasksOn(g api.WorkerGroup) int {
	memory, gpus := j.memoryForJobs(g.Memory), j.gpusOf(g)
	if j.memory > memory || j.disk > int(g.Disk/api.MiB) || j.gpusPerNode > gpus {
		return 0
	}
	n := min(g.CPUs/j.cpusPerTask, j.tasksPerNodeMax)
	if j.memoryPerCPU > 0 {
		n = min(n, memory/j.memoryPerCPU/j.cpusPerTask)
	}
	if j.gpusPerTask > 0 {
		n = min(n, gpus/j.gpusPerTask)
	}
	if n < j.tasksPerNodeMin {
		return 0
	}
	return n
}

// fits reports whether the job can start once the groups are idle and at their largest.
func (j jobSize) fits(groups []api.WorkerGroup) bool {
	var tasks, gpus []int // of each worker that can take a part
	for _, g := range groups {
		if n := j.tasksOn(g); n > 0 {
			tasks = append(tasks, slices.Repeat([]int{n}, g.Most())...)
			gpus = append(gpus, slices.Repeat([]int{j.gpusOf(g)}, g.Most())...)
		}
	}
	return len(tasks) >= j.nodesMin && sumOfLargest(tasks, j.nodesMax) >= j.tasks && sumOfLargest(gpus, j.nodesMax) >= j.gpus
}

func sumOfLargest(numbers []int, count int) (sum int) {
	slices.Sort(numbers)
	for _, n := range numbers[max(len(numbers)-count, 0):] {
		sum += n
	}
	return sum
}

// workerNeeds is the size of a group that can run a job alone.
type workerNeeds struct {
	workers, cpus, gpus int
	memory, disk        api.Quantity
}

// needsIn returns the size to which a group has to grow. It adds workers rather than cores, if the job allows that.
func (j jobSize) needsIn(g api.WorkerGroup) workerNeeds {
	workers := min(max(g.Most(), j.nodesMin), j.nodesMax)
	tasks := min(ceilDiv(j.tasks, workers), g.CPUs/j.cpusPerTask, j.tasksPerNodeMax) // on each worker
	tasks = max(tasks, ceilDiv(j.tasks, j.nodesMax), j.tasksPerNodeMin)
	n := workerNeeds{workers: max(ceilDiv(j.tasks, tasks), j.nodesMin), cpus: tasks * j.cpusPerTask, disk: wholeGiB(j.disk)}
	if g.Dedicated {
		n.cpus += n.cpus % 2
	}
	n.gpus = max(j.gpusPerNode, j.gpusPerTask*tasks, ceilDiv(j.gpus, max(workers, n.workers)))
	// The factors are bounded so that their product cannot overflow.
	const beyondAny = int(api.MemoryMax / api.MiB)
	if memory := max(j.memory, min(j.memoryPerCPU, beyondAny)*min(tasks*j.cpusPerTask, api.CPUsMax)); memory > j.memoryForJobs(g.Memory) {
		n.memory = j.workerMemoryFor(memory)
	}
	if j.disk <= int(g.Disk/api.MiB) {
		n.disk = 0
	}
	return n
}

// gibMax bounds the sizes that are advised, so that they cannot overflow.
const gibMax = 1 << 30

func wholeGiB(mib int) api.Quantity { return api.Quantity(min(ceilDiv(mib, 1<<10), gibMax)) * api.GiB }
