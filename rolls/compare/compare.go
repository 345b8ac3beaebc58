package compare

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/internal/hostlist"
	"vcn/internal/jobqueue"
)

// Script is the input of the command that Args returns.
//
//go:embed compare.sh
var Script string

// LastCall is how long before a downtime jobs without a time limit stop starting on its workers.
const LastCall = time.Hour

// Downtime is a time at which workers are to have no jobs.
type Downtime struct {
	Start, End time.Time
	Workers    []string // empty: all
}

// Equal reports whether the scheduler would be told the same of both.
func (d Downtime) Equal(o Downtime) bool {
	return d.Start.Equal(o.Start) && d.End.Equal(o.End) && slices.Equal(d.Workers, o.Workers)
}

// Args returns the command that runs Script.
func Args(downtimes []Downtime) []string {
	args := []string{"/bin/sh", "-s", fmt.Sprint(LastCall.Seconds())}
	for _, d := range downtimes {
		workers := "ALL"
		if len(d.Workers) > 0 {
			workers = hostlist.Fold(d.Workers)
		}
		args = append(args, fmt.Sprint(d.Start.Unix(), d.End.Unix(), " ", workers))
	}
	return args
}

// EditsArgs returns the command with which Script only copies the owner's edits of slurm.conf to a place that a
// renewal of the frontend keeps.
func EditsArgs() []string { return []string{"/bin/sh", "-s", "edits"} }

// Answer is what the script has printed.
type Answer struct {
	jobqueue.Workers
	// Unchecked says that the cluster has a scheduler which the script cannot ask.
	Unchecked bool
}

// Parse reads the script's output. It returns false if the script has ended before its answer was complete.
func Parse(out string) (Answer, bool) {
	lines := strings.Split(out, "\n")
	return Answer{jobqueue.ParseWorkers(out), slices.Contains(lines, "unchecked")}, slices.Contains(lines, "complete")
}
