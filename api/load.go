package api

import (
	"slices"
	"time"
)

// Hosts sample what their nodes use every LoadStep, and keep the samples for LoadKept.
const (
	LoadStep = 30 * time.Second
	LoadKept = 30 * time.Minute
)

// They also keep one sample of each LoadDayStep, for LoadDayKept. It has the largest size and use of memory, and
// the average of the rest.
const (
	LoadDayStep = 10 * time.Minute
	LoadDayKept = 24 * time.Hour
)

// LoadHistory is what a cluster has used lately. A host keeps its part in memory, so that part is
// missing while the host does not answer, and begins anew when its vcnd starts.
type LoadHistory struct {
	Frontend []LoadSample `json:"frontend,omitempty" doc:"one sample for each 30 seconds of the last 30 minutes, the oldest first; a time without a measurement has none"`
	Workers  []LoadSample `json:"workers,omitempty" doc:"the same, of all workers together"`
}

// LoadSample is what some nodes used together, on average, in the LoadStep before its time.
type LoadSample struct {
	Time            time.Time `json:"time" doc:"the end of its 30 seconds"`
	CPUs            int       `json:"cpus" doc:"cores of the nodes that were measured"`
	BusyCPUs        float64   `json:"busyCpus" doc:"how many of them computed"`
	MemoryBytes     int64     `json:"memoryBytes" doc:"of the nodes that said how much they use"`
	MemoryUsedBytes int64     `json:"memoryUsedBytes"`
	DiskBytes       float64   `json:"diskBytesPerSecond" doc:"read and written"`
	NetworkBytes    float64   `json:"networkBytesPerSecond" doc:"received and sent"`
}

// CPUPercent returns the share of the cores that computed.
func (s LoadSample) CPUPercent() float64 { return 100 * s.BusyCPUs / float64(max(s.CPUs, 1)) }

// MemoryPercent returns the share of the memory that was in use.
func (s LoadSample) MemoryPercent() float64 {
	return 100 * float64(s.MemoryUsedBytes) / float64(max(s.MemoryBytes, 1))
}

// Plus returns the history of the nodes of both. It changes neither.
func (h LoadHistory) Plus(o LoadHistory) LoadHistory {
	return LoadHistory{Frontend: addSamples(h.Frontend, o.Frontend), Workers: addSamples(h.Workers, o.Workers)}
}

// Until returns the samples of the LoadKept that ends at a time.
func (h LoadHistory) Until(t time.Time) LoadHistory { return h.Within(t, LoadKept) }

// Within returns the samples of a length of time that ends at t.
func (h LoadHistory) Within(t time.Time, length time.Duration) LoadHistory {
	outside := func(s LoadSample) bool { return s.Time.After(t) || t.Sub(s.Time) >= length }
	return LoadHistory{Frontend: slices.DeleteFunc(slices.Clone(h.Frontend), outside), Workers: slices.DeleteFunc(slices.Clone(h.Workers), outside)}
}

// addSamples adds up the samples of equal times. a is in order, and so is the result.
func addSamples(a, b []LoadSample) []LoadSample {
	out := slices.Clone(a)
	for _, s := range b {
		i, found := slices.BinarySearchFunc(out, s.Time, func(o LoadSample, t time.Time) int { return o.Time.Compare(t) })
		if !found {
			out = slices.Insert(out, i, LoadSample{Time: s.Time})
		}
		sum := &out[i]
		sum.CPUs += s.CPUs
		sum.BusyCPUs = rounded(sum.BusyCPUs + s.BusyCPUs)
		sum.MemoryBytes += s.MemoryBytes
		sum.MemoryUsedBytes += s.MemoryUsedBytes
		sum.DiskBytes = rounded(sum.DiskBytes + s.DiskBytes)
		sum.NetworkBytes = rounded(sum.NetworkBytes + s.NetworkBytes)
	}
	return out
}
