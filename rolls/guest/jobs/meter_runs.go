package jobs

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
)

// JobID is a number of its own for each task of an array and each component of a heterogeneous job. No column has text
// that a user can choose freely.
const (
	runColumns = "JobID:|,UserID:|,State:|,SubmitTime:|,StartTime:|,EndTime:|,TimeUsed:|,tres-alloc:|," +
		"BatchHost:|,NumNodes:|,NumTasks:|,tres-per-job:|,tres-per-node:|,tres-per-task:"
	runColumnCount = 14
)

// run is one start of a job. A job that is requeued has several. The meter stores the exported fields.
type run struct {
	UID             int
	Start           int64 // Unix time; 0 while the job waits
	Seconds         int64 // that it has run, without suspensions
	CPUs, MemoryMiB int64
	GPUs            int64  `json:",omitempty"`
	Pool            string `json:",omitempty"` // of the GPUs
	Running         bool   `json:",omitempty"`
	Stopped         bool   `json:",omitempty"` // with its cluster

	submitted, end int64
	firstNode      string
}

// requeuedAt returns when the job's previous run ended, which was between two readings. A requeue sets the time of submission.
func (r run) requeuedAt(lastRead, now int64) int64 {
	if r.submitted < lastRead { // its processes have yet to end
		return now
	}
	return min(r.submitted, now)
}

// readRuns returns the present run of each job that the controller knows, by id. known are those of the last reading.
func readRuns(ctx context.Context, n node.Node, known map[string]run) (map[string]run, error) {
	if !n.Exists(controllerDir) {
		return nil, errors.New("the scheduler does not run")
	}
	out, err := runSqueue(ctx, "squeue", "--noheader", "--all", "--states=all", "--Format="+runColumns)
	if err != nil {
		return nil, err
	}
	runs := map[string]run{}
	var pools map[string]string
	for line := range strings.Lines(out) {
		c := strings.Split(strings.TrimSpace(line), "|")
		if len(c) != runColumnCount {
			continue
		}
		id, r := c[0], parseRun(c)
		if old := known[id]; old.Start == r.Start {
			r.Pool = cmp.Or(r.Pool, old.Pool)
		}
		if r.GPUs > 0 && r.Pool == "" {
			if pools == nil {
				pools = poolsOfNodes(ctx)
			}
			r.Pool = pools[r.firstNode]
		}
		runs[id] = r
	}
	return runs, nil
}

func parseRun(c []string) run {
	r := run{UID: int(parseNumber(c[1])), submitted: parseNumber(c[3])}
	if r.Seconds = parseElapsed(c[6]); r.Seconds == 0 && c[2] != "RUNNING" {
		return r
	}
	r.Start, r.Running, r.firstNode = parseNumber(c[4]), c[2] == "RUNNING", c[8]
	if !r.Running {
		r.end = parseNumber(c[5])
	}
	// The column NumCPUs shrinks while a job completes.
	allocated := c[7]
	amounts := slurm.ParseTRES(allocated)
	r.CPUs, r.MemoryMiB = int64(amounts["cpu"]), int64(amounts["mem"])
	// Only with the roll accounting does the allocation list GPUs. Otherwise the request has to tell.
	for _, source := range []struct {
		resources string
		times     int64
	}{{allocated, 1}, {c[11], 1}, {c[12], parseNumber(c[9])}, {c[13], parseNumber(c[10])}} {
		count, pool := parseGPUs(source.resources)
		r.GPUs, r.Pool = cmp.Or(r.GPUs, count*source.times), cmp.Or(r.Pool, pool)
	}
	return r
}

// gpuResource matches gres/gpu=2, gres:gpu:a100:2 and gpu:a100:2(S:0). The type and the count are optional.
var gpuResource = regexp.MustCompile(`(?:^|[,/:])gpu(?::([\w.-]*[a-zA-Z][\w.-]*))?(?:[:=](\d+))?(?:$|[,(])`)

// parseGPUs returns the first GPUs in a list of resources. Their type is the name of a pool.
func parseGPUs(resources string) (count int64, pool string) {
	match := gpuResource.FindStringSubmatch(resources)
	if match == nil {
		return 0, ""
	}
	return parseNumber(cmp.Or(match[2], "1")), match[1]
}

// poolsOfNodes returns the pool of each node's GPUs. If sinfo fails, such GPUs count for no account until the next reading.
func poolsOfNodes(ctx context.Context) map[string]string {
	pools := map[string]string{}
	out, _ := slurm.Run(ctx, "", "sinfo", "--noheader", "--all", "--Node", "--format=%N %G")
	for line := range strings.Lines(out) {
		name, resources, _ := strings.Cut(strings.TrimSpace(line), " ")
		_, pools[name] = parseGPUs(resources)
	}
	return pools
}

// parseElapsed returns the seconds of a time such as 0:07 or 2-03:04:05, and 0 for any other text.
func parseElapsed(text string) (seconds int64) {
	days, clock, hasDays := strings.Cut(text, "-")
	if !hasDays {
		days, clock = "", text
	}
	for part := range strings.SplitSeq(clock, ":") {
		seconds = seconds*60 + parseNumber(part)
	}
	return parseNumber(days)*daySeconds + seconds
}

// parseNumber returns 0 for a text that is no number, such as N/A.
func parseNumber(text string) int64 {
	number, _ := strconv.ParseInt(text, 10, 64)
	return number
}
