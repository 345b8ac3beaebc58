package api

import (
	"strconv"
	"time"
)

// PathHostChecks has the last check of each host: GET List[HostCheck]; POST HostCheckRequest; DELETE /{id}.
const PathHostChecks = "/v1/host-checks"

// HostCheckRequest asks for a check of hosts.
type HostCheckRequest struct {
	Hosts     []string `json:"hosts,omitempty" doc:"ids or names; default: all hosts"`
	Quick     bool     `json:"quick,omitempty" doc:"check only networks, stores and images, and book no cluster"`
	CPUs      int      `json:"cpus,omitempty" doc:"cores of each worker; default 1, or 2 if dedicated"`
	Memory    Quantity `json:"memory,omitempty" doc:"of each worker; default: 512MiB for each core, and 2GiB more for each device"`
	Dedicated bool     `json:"dedicated,omitempty" doc:"each worker has whole cores to itself, and huge pages"`
	Rolls     []string `json:"rolls,omitempty" doc:"rolls beside slurm, such as nvidia"`
}

// CheckState is how far the check of a host is, or how it ended.
type CheckState string

const (
	CheckRunning    CheckState = "running"
	CheckPassed     CheckState = "passed"
	CheckIncomplete CheckState = "incomplete" // nothing failed, but a part was skipped
	CheckFailed     CheckState = "failed"
)

// HostCheck is the check of one host.
type HostCheck struct {
	ID       string        `json:"id" doc:"the same for hosts that were checked together"`
	Host     string        `json:"host"`
	Time     time.Time     `json:"time" doc:"when it began"`
	State    CheckState    `json:"state" enum:"running,passed,incomplete,failed"`
	Step     string        `json:"step,omitempty" doc:"what a running check does now"`
	Passed   []string      `json:"passed,omitempty"`
	Problems []Finding     `json:"problems,omitempty"`
	Skipped  []string      `json:"skipped,omitempty" doc:"what could not be checked, and why"`
	Notes    []string      `json:"notes,omitempty"`
	Threads  int           `json:"threads,omitempty" doc:"with which the figures were measured"`
	Figures  []CheckFigure `json:"figures,omitempty"`
	Slow     []string      `json:"slow,omitempty" doc:"figures below half of what comparable hosts reach"`
}

// FigureKind is what a figure measures.
type FigureKind string

const (
	FigureProcessor FigureKind = "processor"
	FigureMemory    FigureKind = "memory"
	FigureDiskWrite FigureKind = "disk-write"
	FigureDiskRead  FigureKind = "disk-read"
	FigureNetwork   FigureKind = "network"
)

// CheckFigure is one speed, measured by the same program in a node and outside of it.
type CheckFigure struct {
	Kind FigureKind `json:"kind" enum:"processor,memory,disk-write,disk-read,network"`
	Node int64      `json:"node" doc:"a second: million steps of the processor, random reads of 4KiB, or else MiB"`
	Host int64      `json:"host,omitempty" doc:"the same on the host, or on the host of the store; absent if it was not measured"`
	Peer string     `json:"peer,omitempty" doc:"the store of the disk, or the host at the other end of the network"`
}

// Label names the figure and its unit.
func (f CheckFigure) Label() string {
	switch f.Kind {
	case FigureProcessor:
		return "processor, million steps/s"
	case FigureDiskWrite:
		return "disk on " + f.Peer + ", written MiB/s"
	case FigureDiskRead:
		return "disk on " + f.Peer + ", random reads/s"
	case FigureNetwork:
		return "network to " + f.Peer + ", MiB/s"
	}
	return string(f.Kind) + ", MiB/s"
}

// Ratio returns the node's speed divided by the host's, or "-" without the latter.
func (f CheckFigure) Ratio() string {
	if f.Host == 0 {
		return "-"
	}
	return strconv.FormatFloat(float64(f.Node)/float64(f.Host), 'f', 2, 64)
}
