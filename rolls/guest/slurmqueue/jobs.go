package slurmqueue

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guest/slurm"
)

// separator stands between columns. Constraints and licenses can contain the usual bar.
const separator = "\x1f"

// The columns of a job. Those before jobColumns differ from job to job.
const (
	colID = iota
	colState
	colReason
	colPriority
	colEligible
	colDependency
	colNodes
	colEnd
	colTimeLeft
	jobColumns
)

// The columns of a job's request. Most jobs of a long queue have the same text there, which is then parsed only once.
const (
	colExcluded = jobColumns + iota
	colRequired
	colPartitions
	colReservations
	colConstraint
	colContiguous
	colUID
	colQOS
	colAssociation
	colLicenses
	colTRES
	colMaxNodes
	colTasks
	colCPUsPerTask
	colTasksPerNode
	colTasksPerSocket
	colTasksPerCore
	colMinCPUs
	colMinMemory
	colMinDisk
	colTopology
	colOverSubscribe
	colGRESPerNode
	colGRESPerSocket
	colGRESPerTask
	colGRESPerJob
	colCPUsPerGRES
	colMemoryPerGRES
	colTimeMin
	colTimeLimit
	colAdminComment // the last, because it is free text
	allColumns
)

var columnNames = [allColumns]string{
	colID: "JobArrayID", colState: "StateCompact", colReason: "Reason", colPriority: "PriorityLong", colEligible: "EligibleTime",
	colDependency: "Dependency", colNodes: "NodeList", colEnd: "EndTime", colTimeLeft: "TimeLeft",
	colExcluded: "ExcNodes", colRequired: "ReqNodes", colPartitions: "Partition", colReservations: "Reservation",
	colConstraint: "Feature", colContiguous: "Contiguous", colUID: "UserID", colQOS: "QOS", colAssociation: "AssocID",
	colLicenses: "Licenses", colTRES: "tres-alloc", colMaxNodes: "MaxNodes", colTasks: "NumTasks", colCPUsPerTask: "cpus-per-task",
	colTasksPerNode: "NTPerNode", colTasksPerSocket: "NTPerSocket", colTasksPerCore: "NTPerCore",
	colMinCPUs: "MinCPUs", colMinMemory: "MinMemory", colMinDisk: "MinTmpDisk", colTopology: "SCT",
	colOverSubscribe: "OverSubscribe", colGRESPerNode: "tres-per-node", colGRESPerSocket: "tres-per-socket",
	colGRESPerTask: "tres-per-task", colGRESPerJob: "tres-per-job", colCPUsPerGRES: "cpus-per-tres", colMemoryPerGRES: "mem-per-tres",
	colTimeMin: "MinTime", colTimeLimit: "TimeLimit", colAdminComment: "admin_comment",
}

func jobFormat() string { return strings.Join(columnNames[:], ":"+separator+",") + ":" }

// job is a line of squeue: a job, a component of a heterogeneous job, or the waiting tasks of an array.
type job struct {
	id         string // 7, 7+1, 7_3 or 7_[3-9%2]
	reason     string
	held       bool
	eligible   time.Time
	dependency string
	request    string // the columns from jobColumns on

	nodes       string
	end         time.Time // zero without a time limit
	suspended   bool
	minutesLeft int
}

func parseJobs(text string) (waiting, running []job, err error) {
	understood := text == ""
	waiting = make([]job, 0, strings.Count(text, "\n"))
	for line := range strings.Lines(text) {
		if strings.Count(line, separator) < allColumns-1 { // a further line of an admin's comment
			continue
		}
		understood = true
		c := strings.SplitN(strings.TrimSuffix(line, "\n"), separator, jobColumns+1)
		j := job{id: c[colID], reason: c[colReason], held: c[colPriority] == "0", eligible: slurm.ParseTime(c[colEligible]),
			dependency: c[colDependency], request: c[jobColumns], nodes: c[colNodes]}
		switch state := c[colState]; {
		case state == "PD":
			waiting = append(waiting, j)
		case state != "CG" && j.nodes != "":
			j.end, j.suspended, j.minutesLeft = slurm.ParseTime(c[colEnd]), state == "S", slurm.ParseMinutes(c[colTimeLeft])
			running = append(running, j)
		}
	}
	if !understood {
		return nil, nil, errors.New("the output of squeue is not understood")
	}
	return waiting, running, nil
}

// addExcluded fills in the empty column of excluded nodes from lines "ID NODES". The id of an array's waiting
// tasks changes whenever one starts, so they are found by the array.
func addExcluded(jobs []job, text string) {
	excluded := map[string]string{}
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) == 2 {
			id, _, _ := strings.Cut(f[0], "_")
			excluded[id] = f[1]
		}
	}
	for i, j := range jobs {
		array, _, _ := strings.Cut(j.id, "_")
		if nodes, ok := excluded[array]; ok {
			jobs[i].request = nodes + j.request
		}
	}
}

// array returns the id of the job's array, or "".
func (j job) array() string {
	if id, _, ok := strings.Cut(j.id, "_"); ok {
		return id
	}
	return ""
}

// tasks returns the number of jobs that the line stands for, and how many tasks of its array may run at once, or 0.
func (j job) tasks() (count, throttle int) {
	_, list, isRange := strings.Cut(strings.TrimSuffix(j.id, "]"), "[")
	if !isRange {
		return 1, 0
	}
	list, most, _ := strings.Cut(list, "%")
	for part := range strings.SplitSeq(list, ",") {
		ends, step, _ := strings.Cut(part, ":")
		first, last, _ := strings.Cut(ends, "-")
		count += max(number(last)-number(first), 0)/max(number(step), 1) + 1
	}
	return count, number(most)
}

// requestColumns returns the columns of a request by their indexes. Those that are not set are empty.
func requestColumns(request string) (c [allColumns]string) {
	for i := jobColumns; i < allColumns; i++ {
		c[i], request, _ = strings.Cut(request, separator)
		c[i] = value(c[i])
	}
	return c
}

// followsWorkers reports whether a job has asked for no time limit, and nobody has given it one since.
func followsWorkers(c *[allColumns]string) bool {
	var set int
	if _, err := fmt.Sscanf(c[colAdminComment], slurm.OpenMark, &set); err != nil {
		return false
	}
	return set == slurm.ParseMinutes(c[colTimeLimit]) || slurm.ParseMinutes(c[colTimeMin]) > 0 // Slurm lowers the limit with --time-min
}

// value returns "" for Slurm's ways to say that a field is not set.
func value(text string) string {
	if text == "(null)" || text == "N/A" {
		return ""
	}
	return text
}

// number returns 0 for any word, such as UNLIMITED.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// list splits a list with commas.
func list(text string) []string {
	return strings.FieldsFunc(value(text), func(r rune) bool { return r == ',' })
}

func divideUp(a, b int) int { return (a + b - 1) / b }
