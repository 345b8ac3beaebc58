package jobqueue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/internal/hostlist"
	"vcn/internal/lazyregexp"
)

const (
	// KindsMax bounds the kinds of jobs in a queue. Later ones are seen when earlier ones have started.
	KindsMax = 8
	// IdleAfter is how long an extra worker waits for another job before it counts as idle.
	IdleAfter    = time.Minute
	numberMax    = 1 << 30
	namesMax     = 2000
	lineBytesMax = 128 * namesMax
)

// Need is what one job needs.
type Need struct {
	Workers int
	// Cores, MemoryMiB and GPUs are of each of its workers. No cores mean the whole worker.
	Cores, MemoryMiB, GPUs int
	Seconds                int    // its time limit; 0: it has none
	Pool                   string // of its GPUs; empty: any
}

// Jobs is a number of jobs with the same need.
type Jobs struct {
	Count int
	Need
}

// Queue is what a scheduler says.
type Queue struct {
	Jobs []Jobs   // that wait for workers, the most urgent first
	Busy []string // workers that have a job, or take none
	Idle []string // extra workers that have been without a job for IdleAfter
	Open []string // workers with a job whose time limit follows their end
}

var rePool = lazyregexp.New(`^[a-z][a-z0-9_-]{0,39}$`)

// Parse reads a queue. Jobs with the same need are counted together.
func Parse(text string) (q Queue) {
	for line := range strings.Lines(text) {
		if len(line) > lineBytesMax {
			continue
		}
		switch f := strings.Fields(line); {
		case len(f) == 2 && f[0] == "busy":
			q.Busy = addNames(q.Busy, f[1])
		case len(f) == 2 && f[0] == "idle":
			q.Idle = addNames(q.Idle, f[1])
		case len(f) == 2 && f[0] == "open":
			q.Open = addNames(q.Open, f[1])
		case (len(f) == 7 || len(f) == 8) && f[0] == "jobs":
			if j, ok := parseJobs(f[1:]); ok {
				q.Add(j)
			}
		}
	}
	return q
}

func addNames(names []string, list string) []string {
	if len(names) == namesMax {
		return names
	}
	more, _ := hostlist.Expand(list, namesMax) // a list that is not understood names nobody
	return append(names, more[:min(len(more), namesMax-len(names))]...)
}

func parseJobs(fields []string) (j Jobs, ok bool) {
	for i, to := range []*int{&j.Count, &j.Workers, &j.Cores, &j.MemoryMiB, &j.GPUs, &j.Seconds} {
		n, err := strconv.ParseUint(fields[i], 10, 64)
		if err != nil {
			return j, false
		}
		*to = int(min(n, numberMax))
	}
	if len(fields) == 7 {
		j.Pool = fields[6]
	}
	return j, j.Count > 0 && j.Workers > 0 && (j.Pool == "" || rePool.MatchString(j.Pool))
}

// Add puts jobs at the end of the queue, or beside earlier ones with the same need.
func (q *Queue) Add(j Jobs) {
	if i := slices.IndexFunc(q.Jobs, func(o Jobs) bool { return o.Need == j.Need }); i >= 0 {
		q.Jobs[i].Count = min(q.Jobs[i].Count, numberMax-j.Count) + j.Count
	} else if len(q.Jobs) < KindsMax {
		q.Jobs = append(q.Jobs, j)
	}
}

// String returns the text that Parse reads.
func (q Queue) String() string {
	var b strings.Builder
	for _, j := range q.Jobs {
		b.WriteString(strings.TrimSpace(fmt.Sprintln("jobs", j.Count, j.Workers, j.Cores, j.MemoryMiB, j.GPUs, j.Seconds, j.Pool)) + "\n")
	}
	if len(q.Busy) > 0 {
		fmt.Fprintln(&b, "busy", hostlist.Fold(q.Busy))
	}
	if len(q.Idle) > 0 {
		fmt.Fprintln(&b, "idle", hostlist.Fold(q.Idle))
	}
	if len(q.Open) > 0 {
		fmt.Fprintln(&b, "open", hostlist.Fold(q.Open))
	}
	return b.String()
}
