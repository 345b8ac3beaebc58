package wording

import (
	"time"

	"vcn/api"
	"vcn/internal/hostlist"
)

// WaitingLines returns one line for each reason for which jobs of a cluster wait. clock formats a time.
func WaitingLines(r api.Reservation, clock func(time.Time) string) (lines []string) {
	for _, w := range r.WaitingJobs {
		lines = append(lines, w.Jobs+": "+w.Text(clock))
	}
	if len(lines) == 0 && r.Waiting != nil {
		lines = append(lines, r.Waiting.Text(clock))
	}
	return lines
}

// Cutoff says that running jobs will lose their workers. clock formats a time.
func Cutoff(c api.Cutoff, clock func(time.Time) string) string {
	return "jobs on " + hostlist.Fold(c.Workers) + " are ended at " + clock(c.Stop) + ", before their time limits: " + c.Reason
}
