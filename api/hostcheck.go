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
	Link     *CheckLink    `json:"link,omitempty" doc:"absent without a worker on a second host; a note says why"`
	Slow     []string      `json:"slow,omitempty" doc:"figures that are worse than half of what comparable hosts reach"`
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
func (f CheckFigure) Ratio() string { return figureRatio(f.Node, f.Host) }

func figureRatio(node, host int64) string {
	if host == 0 {
		return "-"
	}
	return strconv.FormatFloat(float64(node)/float64(host), 'f', 2, 64)
}

// CheckLink is the network from a host's worker to one on another host, beside that between the two hosts.
type CheckLink struct {
	Peer    string      `json:"peer" doc:"the other host"`
	Streams int         `json:"streams" doc:"the TCP connections that sent at once"`
	Workers LinkFigures `json:"workers"`
	Hosts   LinkFigures `json:"hosts,omitzero" required:"false" doc:"between the hosts' own addresses; absent if it was not measured"`
}

// LinkFigures describe TCP between two machines.
type LinkFigures struct {
	LatencyNanoseconds int64 `json:"latencyNanoseconds" doc:"half of the mean round trip of one byte"`
	MiBPerSecond       int64 `json:"mibPerSecond" doc:"of all streams together, in one direction"`
	MTU                int64 `json:"mtu" doc:"of the sender's path, in bytes"`
}

// LatencyLabel names the link's latency and the unit of Microseconds.
func (l CheckLink) LatencyLabel() string { return "latency to a worker on " + l.Peer + ", µs" }

// BandwidthLabel names the link's bandwidth and its unit.
func (l CheckLink) BandwidthLabel() string {
	streams := strconv.Itoa(l.Streams) + " streams"
	if l.Streams == 1 {
		streams = "1 stream"
	}
	return streams + " to a worker on " + l.Peer + ", MiB/s"
}

// Microseconds returns a latency as the table of a check shows it.
func Microseconds(nanoseconds int64) string {
	return strconv.FormatFloat(float64(nanoseconds)/1e3, 'f', 1, 64)
}

// FigureRow is a row in the table of a check. A cell without a figure is "-".
type FigureRow struct{ Label, Node, Host, Ratio string }

// FigureRows returns the figures of the worker, and then those of its link.
func (c HostCheck) FigureRows() (rows []FigureRow) {
	whole := func(n int64) string { return strconv.FormatInt(n, 10) }
	add := func(label string, node, host int64, format func(int64) string) {
		row := FigureRow{label, format(node), "-", figureRatio(node, host)}
		if host > 0 {
			row.Host = format(host)
		}
		rows = append(rows, row)
	}
	for _, f := range c.Figures {
		add(f.Label(), f.Node, f.Host, whole)
	}
	if l := c.Link; l != nil {
		add(l.LatencyLabel(), l.Workers.LatencyNanoseconds, l.Hosts.LatencyNanoseconds, Microseconds)
		add(l.BandwidthLabel(), l.Workers.MiBPerSecond, l.Hosts.MiBPerSecond, whole)
		add("MTU to a worker on "+l.Peer+", bytes", l.Workers.MTU, l.Hosts.MTU, whole)
	}
	return rows
}
