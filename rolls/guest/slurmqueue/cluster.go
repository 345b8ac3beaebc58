package slurmqueue

import (
	"slices"
	"strings"

	"vcn/internal/hostlist"
)

// nodesMax is above the size of any cluster.
const nodesMax = 1 << 16

// cluster is what scontrol shows.
type cluster struct {
	workers      []*worker // also those that autoscaling may add
	partitions   []partition
	reservations []reservation
	licenses     map[string]*budget
	settings     map[string]string
}

type worker struct {
	name                 string
	index                int // in Slurm's order
	cpus, sockets        int
	cores, threads       int // of a socket, and of a core
	memoryMiB, diskMiB   int
	gres                 map[string]int // by "gpu" and by "gpu:a100"
	features, partitions []string
	states               []string // such as IDLE and DRAIN
	reason               string
}

// record is a line of KEY=VALUE pairs.
type record map[string]string

// parseRecord keeps the first value of a key, because free text comes last in a line.
func parseRecord(line string) record {
	r := record{}
	for field := range strings.FieldsSeq(line) {
		key, text, _ := strings.Cut(field, "=")
		if _, seen := r[key]; !seen {
			r[key] = value(text)
		}
	}
	return r
}

// records calls a function with each line of scontrol's output, and the first key of that line.
func records(text string, use func(kind, line string)) {
	for line := range strings.Lines(text) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "scontrol: ") // its prompt
		kind, _, _ := strings.Cut(line, "=")
		use(kind, line)
	}
}

func parseCluster(text string) cluster {
	c := cluster{licenses: map[string]*budget{}, settings: map[string]string{}}
	records(text, func(kind, line string) {
		switch kind {
		case "NodeName":
			c.workers = append(c.workers, parseWorker(line, len(c.workers)))
		case "PartitionName":
			c.partitions = append(c.partitions, parsePartition(parseRecord(line)))
		case "ReservationName":
			c.reservations = append(c.reservations, parseReservation(parseRecord(line)))
		case "LicenseName":
			r := parseRecord(line)
			c.licenses[r[kind]] = &budget{free: number(r["Free"]), reason: "it waits for the license " + r[kind]}
		default:
			if key, setting, ok := strings.Cut(line, " = "); ok {
				c.settings[strings.TrimSpace(key)] = setting
			}
		}
	})
	return c
}

func parseWorker(line string, index int) *worker {
	r := parseRecord(line)
	_, reason, _ := strings.Cut(line, " Reason=")
	w := &worker{name: r["NodeName"], index: index, cpus: number(r["CPUEfctv"]), sockets: number(r["Sockets"]), cores: number(r["CoresPerSocket"]),
		threads: max(number(r["ThreadsPerCore"]), 1), memoryMiB: number(r["RealMemory"]) - number(r["MemSpecLimit"]),
		diskMiB: number(r["TmpDisk"]), features: list(r["AvailableFeatures"]), partitions: list(r["Partitions"]),
		states: strings.Split(strings.ReplaceAll(r["State"], "*", ""), "+"), reason: reason, gres: map[string]int{}}
	for name, count := range parseGRES(r["Gres"]) {
		w.gres[name] += count
		if kind, _, hasType := strings.Cut(name, ":"); hasType {
			w.gres[kind] += count
		}
	}
	return w
}

func (w *worker) is(states ...string) bool {
	return slices.ContainsFunc(states, func(s string) bool { return slices.Contains(w.states, s) })
}

func (w *worker) hasJob() bool { return w.is("ALLOCATED", "MIXED", "COMPLETING") && !w.is("DOWN") }

func (w *worker) isIdle() bool { return w.is("IDLE") && !w.isClosed() }

func (w *worker) isClosed() bool { return w.is("DRAIN", "DOWN", "FAIL") }

// enforces reports whether AccountingStorageEnforce has a word.
func (c cluster) enforces(word string) bool {
	return slices.Contains(list(c.settings["AccountingStorageEnforce"]), word)
}

func (c cluster) countsMemory() bool {
	return strings.Contains(c.settings["SelectTypeParameters"], "MEMORY")
}

// nameSet returns the names in a host list.
func nameSet(hosts string) map[string]bool {
	set := map[string]bool{}
	for _, name := range names(hosts) {
		set[name] = true
	}
	return set
}

func names(hosts string) []string {
	all, _ := hostlist.Expand(hosts, nodesMax) // an empty list is an error, and names nobody
	return all
}
