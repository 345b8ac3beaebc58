package guestapi

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// A history of jobs is a text with one line for each job. A frontend keeps it in a file, "job-history print" prints it,
// and the replicated state has a copy. A line has some 90 bytes: the account first, and the name last.

// Bounds of a history.
const (
	JobHistoryMax      = 1000
	JobHistoryBytesMax = 128 << 10
	// JobsOfAKindMax bounds each of an account's open, failed and other jobs. So a large array hides no failure.
	JobsOfAKindMax = 50

	jobFieldCount    = 15
	jobFieldCharsMax = 64
	jobReasonMax     = 120
)

// CompareJobs orders jobs as lists show them: those that run, those that wait, and then the latest end first.
func CompareJobs(a, b Job) int {
	return cmp.Or(a.Section()-b.Section(), b.Ended.Compare(a.Ended), a.Submitted.Compare(b.Submitted))
}

// Section returns 0 for a job that runs, 1 for one that waits, and 2 for all others.
func (j Job) Section() int {
	switch {
	case j.Cause == CauseUnknown:
		return 2
	case j.State == JobRunning:
		return 0
	case j.State == JobWaiting:
		return 1
	}
	return 2
}

// FormatJobHistory returns the history of as many jobs as fit. Accounts take turns, so the last jobs of each stay.
func FormatJobHistory(jobs []Job) string {
	type kind struct {
		account      string
		open, failed bool
	}
	type entry struct {
		place, turn int
		line        string
	}
	var entries []entry
	turns := map[kind]int{}
	for place, j := range slices.SortedStableFunc(slices.Values(jobs), CompareJobs) {
		k := kind{j.Account, j.Section() < 2, j.State == JobFailed}
		if turns[k]++; turns[k] <= JobsOfAKindMax {
			entries = append(entries, entry{place, turns[k], j.historyLine()})
		}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return a.turn - b.turn })
	count, size := 0, 0
	for count < min(len(entries), JobHistoryMax) && size+len(entries[count].line) <= JobHistoryBytesMax {
		size += len(entries[count].line)
		count++
	}
	entries = entries[:count]
	slices.SortFunc(entries, func(a, b entry) int { return a.place - b.place })
	var text strings.Builder
	for _, e := range entries {
		text.WriteString(e.line)
	}
	return text.String()
}

func (j Job) historyLine() string {
	field := func(text string, charsMax int) string { return strings.ReplaceAll(shortLine(text, charsMax), "|", " ") }
	seconds := func(t time.Time) int64 { return max(t.Unix(), 0) }
	lacksWorkers := ""
	if j.LacksWorkers {
		lacksWorkers = "w"
	}
	exit := ""
	if j.Exit != nil {
		exit = fmt.Sprintf("%d:%d", j.Exit.Status, j.Exit.Signal)
	}
	return fmt.Sprintf("%s|%s|%s|%s|%s|%s|%d|%d|%d|%d|%d|%d|%s|%s|%s\n", field(j.Account, jobFieldCharsMax), field(j.ID, jobFieldCharsMax),
		j.State, j.Cause, lacksWorkers, exit, j.CPUs, j.MemoryMiB, j.LimitMinutes, seconds(j.Submitted), seconds(j.Started), seconds(j.Ended),
		field(j.Nodes, jobFieldCharsMax), field(j.Reason, jobReasonMax), shortLine(j.Name, jobFieldCharsMax))
}

// shortLine returns the beginning of a text, with spaces for control characters.
func shortLine(text string, charsMax int) string {
	var out []rune
	for _, r := range text {
		if len(out) == charsMax {
			out[charsMax-1] = '…'
			break
		}
		if !unicode.IsGraphic(r) {
			r = ' '
		}
		out = append(out, r)
	}
	return string(out)
}

// ParseJobHistory returns the jobs of a history. The text may be a stranger's: it skips the lines that it does not
// understand, and those beyond the bounds.
func ParseJobHistory(text string) (jobs []Job) {
	for line := range strings.Lines(text[:min(len(text), JobHistoryBytesMax)]) {
		if j, ok := parseHistoryLine(line); ok && len(jobs) < JobHistoryMax {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

func parseHistoryLine(line string) (Job, bool) {
	line, whole := strings.CutSuffix(line, "\n")
	f := strings.SplitN(line, "|", jobFieldCount)
	if !whole || len(f) < jobFieldCount {
		return Job{}, false
	}
	j := Job{Account: f[0], ID: f[1], State: JobState(f[2]), Cause: JobCause(f[3]), LacksWorkers: f[4] != "",
		CPUs: parseCount(f[6]), MemoryMiB: parseCount(f[7]), LimitMinutes: parseCount(f[8]),
		Submitted: parseSeconds(f[9]), Started: parseSeconds(f[10]), Ended: parseSeconds(f[11]), Nodes: f[12], Reason: f[13], Name: f[14]}
	if status, signal, ok := strings.Cut(f[5], ":"); ok {
		j.Exit = &JobExit{Status: parseCount(status), Signal: parseCount(signal)}
	}
	j.App = AppOfJob(j.Name)
	hasState := slices.Contains([]JobState{JobWaiting, JobRunning, JobSucceeded, JobFailed, JobCancelled}, j.State)
	hasCause := slices.Contains([]JobCause{"", CauseMemory, CauseTimeLimit, CauseWorker, CauseClusterEnd, CauseUnknown}, j.Cause)
	return j, hasState && hasCause
}

// parseCount returns 0 for all that is no count.
func parseCount(text string) int {
	count, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0
	}
	return int(count)
}

// parseSeconds returns the zero time for all that is no time of the next two centuries.
func parseSeconds(text string) time.Time {
	seconds, err := strconv.ParseUint(text, 10, 33)
	if err != nil || seconds == 0 {
		return time.Time{}
	}
	return time.Unix(int64(seconds), 0).UTC()
}
