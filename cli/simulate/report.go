package simulate

import (
	"time"

	"vcn/api"
)

// Report is the result of a scenario. The same scenario gives the same Report, except for Took.
type Report struct {
	Name    string       `json:"name"`
	Policy  Policy       `json:"policy"`
	Hosts   int          `json:"hosts"`
	CPUs    int          `json:"cpus"`
	Memory  api.Quantity `json:"memory"`
	Storage api.Quantity `json:"storage"`
	// From is the time of the first request, Until the end of the last cluster.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`

	Requests   int      `json:"requests"`
	AtOnce     int      `json:"acceptedAtOnce"`    // began when they could at best
	Waited     int      `json:"acceptedAfterWait"` // began later
	Refused    int      `json:"refused"`
	Reasons    []Reason `json:"reasons"`    // of the refusals, most first
	Acceptance float64  `json:"acceptance"` // share of the requests, 0-1
	Cut        int      `json:"cut"`        // the slot's end came before the job's
	Broken     int      `json:"broken"`     // promises that were not kept

	WaitSeconds Spread `json:"waitSeconds"` // of those that were accepted
	Slowdown    Spread `json:"boundedSlowdown"`
	Queue       Queue  `json:"queue"`

	CoresUse   Use   `json:"coresUse"`
	MemoryUse  Use   `json:"memoryUse"`
	StorageUse Use   `json:"storageUse"`
	Days       []Day `json:"days"`

	NodeHours NodeHours `json:"nodeHours"`
	// CoreHours is set if jobs share clusters. Requests, waits and refusals are those of jobs then.
	CoreHours *CoreHours `json:"coreHours,omitempty"`
	// Groups has the jobs of each project, if jobs share clusters. The project with the most core hours asked for is first.
	Groups []Group `json:"groups,omitempty"`
	// Narrowed counts the jobs that were wider than their project's part of a split. They ran on that part for longer,
	// and the added time counts as their wait.
	Narrowed int `json:"narrowed,omitempty"`
	// OnceRefused counts the requests that the real hosts have refused, and NowServed those of them that are accepted here.
	OnceRefused int `json:"onceRefused,omitempty"`
	NowServed   int `json:"nowServed,omitempty"`
	// NowServedCoreHours is the core hours of those requests.
	NowServedCoreHours float64 `json:"nowServedCoreHours,omitempty"`

	// Took is how long the run took by the wall clock.
	Took time.Duration `json:"-"`
}

// Reason counts the refusals of one class. The Class constants list the classes.
type Reason struct {
	Class string `json:"class"`
	Count int    `json:"count"`
}

// Spread describes the distribution of some values. Percentiles are by nearest rank.
type Spread struct {
	Mean float64 `json:"mean"`
	P50  float64 `json:"p50"`
	P95  float64 `json:"p95"`
	Max  float64 `json:"max"`
}

// Queue is the largest number of requests that waited at one time, and when it was first reached.
type Queue struct {
	Max int       `json:"max"`
	At  time.Time `json:"at,omitzero"`
}

// Use is the held share of all hosts, 0-1: its mean over time, and its peak.
type Use struct {
	Mean float64 `json:"mean"`
	Peak float64 `json:"peak"`
}

// Day is the use on one day (UTC).
type Day struct {
	Date    string `json:"date"`
	Cores   Use    `json:"cores"`
	Memory  Use    `json:"memory"`
	Storage Use    `json:"storage"`
}

// NodeHours are numbers of nodes, frontends included, times hours. Asked counts all requests,
// Used the time of jobs, and Held also the time of provisioning.
type NodeHours struct {
	Asked float64 `json:"asked"`
	Used  float64 `json:"used"`
	Held  float64 `json:"held"`
}

// CoreHours compares the booked core hours, frontends and boots included, with the core hours of jobs.
type CoreHours struct {
	Booked float64 `json:"booked"`
	Used   float64 `json:"used"`
	Idle   float64 `json:"idle"`
	// UsedInTrace is the part of Used before the last job came. It is lower if work has piled up.
	UsedInTrace float64 `json:"usedInTrace"`
}

// Group describes the jobs of one project. Its core hours are as in CoreHours.
type Group struct {
	Name        string  `json:"name"`
	Workers     int     `json:"workers,omitempty"` // its part of a split
	Jobs        int     `json:"jobs"`
	Refused     int     `json:"refused"`
	WaitSeconds Spread  `json:"waitSeconds"`
	Used        float64 `json:"coreHoursUsed"`
	UsedInTrace float64 `json:"coreHoursUsedInTrace"`
}

func bytesOf(n int64) api.Quantity { return api.Quantity(n) }
