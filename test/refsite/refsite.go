package refsite

import "time"

const (
	gib int64 = 1 << 30
	tib int64 = 1 << 40
)

// The servers are all equal. Each socket is one NUMA node, with half of the memory.
const (
	Servers        = 20
	Sockets        = 2
	CoresPerSocket = 64
	ThreadsPerCore = 2
	Threads        = Sockets * CoresPerSocket * ThreadsPerCore
	MemoryBytes    = 1 * tib
	// LinkBytesPerSecond is the rate of 100 Gigabit Ethernet.
	LinkBytesPerSecond int64 = 100e9 / 8
)

// The largest cluster has one worker on each server.
const (
	Workers           = Servers
	WorkerCPUs        = 128
	WorkerMemoryBytes = 900 * gib
)

// The largest data volume.
const (
	VolumeBytes = 20 * tib
	VolumeFiles = 50_000_000
)

// Jobs run for a week, in a slot of three months.
const (
	JobTime  = 7 * 24 * time.Hour
	SlotTime = 90 * 24 * time.Hour
)
