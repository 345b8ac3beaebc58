package jobqueue

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/internal/hostlist"
)

const (
	// KindsMax bounds the kinds of jobs in a queue. Later ones are seen when earlier ones have started.
	KindsMax = 8
	// IdleAfter is how long an extra worker waits for another job before it counts as idle.
	IdleAfter    = time.Minute
	numberMax    = 1 << 30
	namesMax     = 2000
	unixTimeBits = 34 // until the year 2514
	lineBytesMax = 128 * namesMax
)

// Queue is what a scheduler says of its jobs and workers.
type Queue struct {
	Jobs []Jobs   // that wait for workers, the most urgent first
	Busy []string // workers that have a job, or that an admin keeps out of service
	Out  []string // workers that have no job, and that the scheduler has taken out of service
	Idle []string // extra workers that have been without a job for IdleAfter
	Open []string // workers with a job whose time limit follows their end
	// Until has the time until which the running jobs of a worker may run, by the worker's name.
	Until map[string]time.Time
	// Soon says that there are other jobs, which may begin to wait for workers without a change of the queue.
	Soon bool
	// Scheduled says that a job is to begin at a later time.
	Scheduled bool
	// Unreadable says that the frontend does not tell its queue. Only a host writes it.
	Unreadable bool
}

// Parse reads a queue. Jobs with the same need are counted together.
func Parse(text string) (q Queue) {
	for line := range strings.Lines(text) {
		if len(line) > lineBytesMax {
			continue
		}
		switch f := strings.Fields(line); {
		case len(f) == 1:
			q.Soon = q.Soon || f[0] == "soon"
			q.Scheduled = q.Scheduled || f[0] == "scheduled"
			q.Unreadable = q.Unreadable || f[0] == "unreadable"
		case len(f) == 2 && f[0] == "busy":
			q.Busy = addNames(q.Busy, f[1])
		case len(f) == 2 && f[0] == "out":
			q.Out = addNames(q.Out, f[1])
		case len(f) == 2 && f[0] == "idle":
			q.Idle = addNames(q.Idle, f[1])
		case len(f) == 2 && f[0] == "open":
			q.Open = addNames(q.Open, f[1])
		case len(f) == 3 && f[0] == "until":
			q.parseUntil(f[1], f[2])
		case len(f) > 2 && f[0] == "jobs":
			if j, ok := parseJobs(f[1], f[2:]); ok {
				q.Add(j)
			}
		}
	}
	return q
}

func (q *Queue) parseUntil(unixTime, workers string) {
	seconds, err := strconv.ParseUint(unixTime, 10, unixTimeBits)
	if err != nil || len(q.Until) == namesMax {
		return
	}
	for _, name := range addNames(nil, workers) {
		q.RunsUntil(name, time.Unix(int64(seconds), 0).UTC())
	}
}

// RunsUntil records that a job on a worker may run until a time. The latest time counts.
func (q *Queue) RunsUntil(worker string, end time.Time) {
	if q.Until == nil {
		q.Until = map[string]time.Time{}
	}
	if known, ok := q.Until[worker]; ok && end.After(known) || !ok && len(q.Until) < namesMax {
		q.Until[worker] = end
	}
}

func addNames(names []string, list string) []string {
	if len(names) == namesMax {
		return names
	}
	more, _ := hostlist.Expand(list, namesMax) // a list that is not understood names nobody
	return append(names, more[:min(len(more), namesMax-len(names))]...)
}

func parseJobs(count string, need []string) (Jobs, bool) {
	n, validCount := parseNumber(count)
	needs, validNeed := ParseNeed(strings.Join(need, " "))
	return Jobs{n, needs}, validCount && validNeed && n > 0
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
		fmt.Fprintln(&b, "jobs", j.Count, j.Need.Line())
	}
	writeWorkers := func(word string, names []string) {
		if len(names) > 0 {
			fmt.Fprintln(&b, word, hostlist.Fold(names))
		}
	}
	writeWorkers("busy", q.Busy)
	writeWorkers("out", q.Out)
	writeWorkers("idle", q.Idle)
	writeWorkers("open", q.Open)
	byEnd := map[int64][]string{}
	for _, name := range slices.Sorted(maps.Keys(q.Until)) {
		end := q.Until[name].Unix()
		byEnd[end] = append(byEnd[end], name)
	}
	for _, end := range slices.Sorted(maps.Keys(byEnd)) {
		writeWorkers(fmt.Sprint("until ", end), byEnd[end])
	}
	writeFlag := func(word string, set bool) {
		if set {
			fmt.Fprintln(&b, word)
		}
	}
	writeFlag("soon", q.Soon)
	writeFlag("scheduled", q.Scheduled)
	writeFlag("unreadable", q.Unreadable)
	return b.String()
}
