package api

import (
	"math"
	"time"

	"vcn/internal/bytesize"
)

// Usage is what the nodes of a cluster use, as their hosts' hypervisors count it.
type Usage struct {
	ID    string      `json:"id" doc:"of the reservation"`
	Name  string      `json:"name"`
	Nodes []NodeUsage `json:"nodes"`

	FileSystems []FileSystem `json:"fileSystems,omitempty" doc:"how full the nodes' disks are. A frontend is asked every 15 seconds, a worker every minute"`
	History     *LoadHistory `json:"history,omitempty" doc:"only with history=true"`
	Day         *LoadHistory `json:"day,omitempty" doc:"only with day=true: one sample for each ten minutes of the last day"`
}

// NodeUsage is what one node uses.
type NodeUsage struct {
	Name     string    `json:"name"`
	Host     string    `json:"host"`
	State    string    `json:"state" doc:"as in the reservation"`
	Message  string    `json:"message,omitempty" doc:"why there are no counters now"`
	Counters *Counters `json:"counters,omitempty"`

	DiskWarning string `json:"diskWarning,omitempty" doc:"as in the reservation"`
}

// Counters are what a node has used since its machine was started. A rate is the difference
// of two answers, divided by the difference of their times.
type Counters struct {
	Time    time.Time `json:"time" doc:"when they were read, by the host's clock"`
	Started time.Time `json:"started" doc:"when the machine was started; another machine counts from zero"`

	CPUs            int     `json:"cpus"`
	CPUSeconds      float64 `json:"cpuSeconds" doc:"time that its processors computed, all together"`
	CPUWaitSeconds  float64 `json:"cpuWaitSeconds" doc:"time that its processors had work and waited, because others used the host's"`
	MemoryBytes     int64   `json:"memoryBytes" doc:"what it was given"`
	MemoryUsedBytes *int64  `json:"memoryUsedBytes,omitempty" doc:"what its kernel and programs hold, without caches that it would give up at once, by the guest's own word; absent while it says nothing, as while it boots"`
	ResidentBytes   int64   `json:"residentBytes" doc:"memory of the host that its machine occupies; this hardly ever falls"`

	DiskReadBytes    int64 `json:"diskReadBytes" doc:"of all its disks"`
	DiskWrittenBytes int64 `json:"diskWrittenBytes"`
	DiskReads        int64 `json:"diskReads" doc:"requests"`
	DiskWrites       int64 `json:"diskWrites" doc:"requests"`

	ReceivedBytes   int64 `json:"receivedBytes" doc:"by all its network cards"`
	SentBytes       int64 `json:"sentBytes"`
	ReceivedPackets int64 `json:"receivedPackets"`
	SentPackets     int64 `json:"sentPackets"`
	DroppedPackets  int64 `json:"droppedPackets,omitempty" doc:"of the frontend of a closed cluster: what its gateway has dropped, in both directions"`
}

// Rates are what a node used per second between two looks.
type Rates struct {
	CPUPercent       float64 `json:"cpuPercent"` // of its cores
	CPUWaitPercent   float64 `json:"cpuWaitPercent"`
	DiskReadBytes    float64 `json:"diskReadBytesPerSecond"`
	DiskWrittenBytes float64 `json:"diskWrittenBytesPerSecond"`
	DiskReads        float64 `json:"diskReadsPerSecond"`
	DiskWrites       float64 `json:"diskWritesPerSecond"`
	ReceivedBytes    float64 `json:"receivedBytesPerSecond"`
	SentBytes        float64 `json:"sentBytesPerSecond"`
}

// Since returns the rates since an earlier look. It returns nil if that was not at the same
// machine, or is not earlier.
func (c Counters) Since(before Counters) *Rates {
	took := c.Time.Sub(before.Time).Seconds()
	if before.Time.IsZero() || took <= 0 || !before.Started.Equal(c.Started) || c.CPUSeconds < before.CPUSeconds || c.CPUs == 0 {
		return nil
	}
	rate := func(from, to int64) float64 { return rounded(float64(max(to-from, 0)) / took) }
	percent := func(from, to float64) float64 { return rounded(min(max(to-from, 0)/took/float64(c.CPUs), 1) * 100) }
	return &Rates{
		CPUPercent: percent(before.CPUSeconds, c.CPUSeconds), CPUWaitPercent: percent(before.CPUWaitSeconds, c.CPUWaitSeconds),
		DiskReadBytes: rate(before.DiskReadBytes, c.DiskReadBytes), DiskWrittenBytes: rate(before.DiskWrittenBytes, c.DiskWrittenBytes),
		DiskReads: rate(before.DiskReads, c.DiskReads), DiskWrites: rate(before.DiskWrites, c.DiskWrites),
		ReceivedBytes: rate(before.ReceivedBytes, c.ReceivedBytes), SentBytes: rate(before.SentBytes, c.SentBytes),
	}
}

// rounded keeps two digits after the point: no measurement has more.
func rounded(v float64) float64 { return math.Round(v*100) / 100 }

// BytesText formats a number of bytes in at most seven characters, such as "1.5KiB".
func BytesText(v float64) string { return bytesize.Compact(v) }
