package slurmqueue

import (
	"slices"
	"strings"

	"vcn/rolls/guest/slurm"
)

// request is what a waiting job asks for.
type request struct {
	partitions, reservations []string
	excluded, required       map[string]bool
	constraint               string
	contiguous, exclusive    bool
	uid, qos, association    string
	licenses                 map[string]int
	tres                     map[string]int // as Slurm has estimated them for the fewest nodes

	minNodes, maxNodes           int // maxNodes is 0 if it is not known
	cpus, minCPUs                int // of the job, and of each node
	tasks, tasksPerNode          int
	tasksPerSocket, tasksPerCore int // at most; 0: any number
	cpusPerTask, cpusPerGPU      int
	sockets, cores, threads      int // the least of a node, a socket and a core

	memoryPerNode, memoryPerCPU, memoryPerGPU int // in MiB
	diskMiB                                   int

	gresPerNode, gresPerSocket, gresPerTask, gresPerJob map[string]int

	minutes, minMinutes int  // its limit, and the least with which it can start
	noLimit             bool // it has asked for none
}

func (s *Snapshot) parseRequest(text string) *request {
	c := requestColumns(text)
	r := &request{partitions: list(c[colPartitions]), reservations: list(c[colReservations]),
		excluded: nameSet(c[colExcluded]), required: nameSet(c[colRequired]), constraint: c[colConstraint],
		contiguous: c[colContiguous] == "1", exclusive: c[colOverSubscribe] == "NO",
		uid: c[colUID], qos: c[colQOS], association: c[colAssociation], licenses: parseLicenses(c[colLicenses]),
		tres: slurm.ParseTRES(c[colTRES]), diskMiB: slurm.ParseMiB(c[colMinDisk]),
		gresPerNode: parseGRES(c[colGRESPerNode]), gresPerSocket: parseGRES(c[colGRESPerSocket]),
		gresPerTask: parseGRES(c[colGRESPerTask]), gresPerJob: parseGRES(c[colGRESPerJob])}
	if slices.ContainsFunc(s.partitions, func(p partition) bool { return p.exclusive && slices.Contains(r.partitions, p.name) }) {
		r.exclusive = false // the column may tell of that partition, and not of the job
	}
	r.parseCPUs(&c)
	r.parseNodes(&c)
	if s.countsMemory() {
		r.parseMemory(&c)
	}
	r.minutes, r.minMinutes = slurm.ParseMinutes(c[colTimeLimit]), slurm.ParseMinutes(c[colTimeMin])
	if r.minMinutes == 0 {
		r.minMinutes = r.minutes
	}
	r.noLimit = r.minutes == 0 || strings.HasPrefix(c[colAdminComment], slurm.SlotMark) || followsWorkers(&c) && r.minutes <= s.openMinutes
	return r
}

func (r *request) parseCPUs(c *[allColumns]string) {
	r.cpus, r.minCPUs = max(r.tres["cpu"], 1), number(c[colMinCPUs])
	r.tasks, r.tasksPerNode = max(number(c[colTasks]), 1), number(c[colTasksPerNode])
	r.tasksPerSocket, r.tasksPerCore = number(c[colTasksPerSocket]), number(c[colTasksPerCore])
	r.cpusPerTask, r.cpusPerGPU = max(number(c[colCPUsPerTask]), 1), parseGRES(c[colCPUsPerGRES])["gpu"]
	if topology := strings.Split(c[colTopology], ":"); len(topology) == 3 {
		r.sockets, r.cores, r.threads = number(topology[0]), number(topology[1]), number(topology[2])
	}
}

// parseNodes takes the least number of nodes from the TRES, because the column NumNodes is only Slurm's guess. MaxNodes is
// that guess too if the job has no --nodes, so it counts only for a job that asks for several.
func (r *request) parseNodes(c *[allColumns]string) {
	r.minNodes = max(r.tres["node"], 1)
	if r.tasksPerNode > 0 {
		r.minNodes = max(r.minNodes, divideUp(r.tasks, r.tasksPerNode))
	}
	r.cpus = max(r.cpus, r.minNodes*r.cpusPerTask) // for a range of nodes the TRES have those of one
	most := max(number(c[colMaxNodes]), r.minNodes)
	if r.minNodes > 1 && len(r.required) == 0 {
		r.maxNodes = most
	}
}

// parseMemory finds out what MinMemory refers to by comparing it with the job's sum. squeue prints --mem and
// --mem-per-cpu alike.
func (r *request) parseMemory(c *[allColumns]string) {
	memory := slurm.ParseMiB(c[colMinMemory])
	switch r.memoryPerGPU = parseGRES(c[colMemoryPerGRES])["gpu"]; {
	case r.memoryPerGPU > 0:
	case memory == 0: // --mem=0 takes all memory of a node
		r.exclusive = true
	case memory*r.tres["node"] == r.tres["mem"]:
		r.memoryPerNode = memory
	default:
		r.memoryPerCPU = memory
	}
}

// parseGRES reads generic resources, such as gres/gpu:a100:2, gres:gpu or gpu:a100:2(S:0-1), into counts by name and type.
func parseGRES(text string) map[string]int {
	counts := map[string]int{}
	for _, one := range list(withoutParentheses(text)) {
		one = strings.TrimPrefix(strings.TrimPrefix(one, "gres/"), "gres:")
		name, count := cutCount(one, ":=")
		if name != "cpu" && name != "none" && !strings.HasPrefix(name, "license") {
			counts[strings.TrimSuffix(name, ":no_consume")] += count
		}
	}
	return counts
}

func withoutParentheses(text string) string {
	for {
		before, rest, found := strings.Cut(text, "(")
		if !found {
			return text
		}
		_, after, _ := strings.Cut(rest, ")")
		text = before + after
	}
}

// parseLicenses reads a list such as solver,cad:2.
func parseLicenses(text string) map[string]int {
	counts := map[string]int{}
	for _, one := range list(strings.ReplaceAll(text, ";", ",")) {
		name, count := cutCount(one, ":*=")
		counts[name] += count
	}
	return counts
}

// cutCount splits NAME:COUNT at one of some separators. The count is 1 by default, and can end with K, M, G or T.
func cutCount(text, separators string) (name string, count int) {
	i := strings.LastIndexAny(text, separators)
	digits := strings.TrimRight(text[i+1:], "KMGTkmgt")
	if i < 0 || digits == "" || strings.Trim(digits, "0123456789") != "" {
		return text, 1
	}
	count = number(digits)
	if unit := text[i+1+len(digits):]; unit != "" {
		count <<= 10 * (1 + strings.Index("KMGT", strings.ToUpper(unit)))
	}
	return text[:i], count
}
