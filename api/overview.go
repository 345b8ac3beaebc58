package api

import "time"

// Bounds of an overview.
const (
	OverviewStepsMax = 400
	OverviewRowsMax  = 50   // hosts
	OverviewSlotsMax = 1000 // reservations
)

// Rows of an overview.
const (
	OverviewByClass = "class"
	OverviewByHost  = "host"
)

// Overview is a calendar in bounds that do not grow with the number of hosts and reservations: what
// is free in equal steps, and the reservations that take most of the time.
type Overview struct {
	From     time.Time      `json:"from"`
	Until    time.Time      `json:"until"`
	Rows     []OverviewRow  `json:"rows" doc:"one for each class and for each pool of devices, or for each host by name"`
	RowsMore int            `json:"rowsMore,omitempty" doc:"hosts that follow; see skip"`
	Slots    []CalendarSlot `json:"slots" doc:"reservations that the asker may see, by start"`
	// Maintenance is not of all hosts where rows are of hosts.
	Maintenance []Maintenance `json:"maintenance,omitempty" doc:"when hosts are not to be used, by start"`
	// SlotsMore are shorter than those listed.
	SlotsMore int `json:"slotsMore,omitempty" doc:"reservations that are left out: they take less of the time than those listed"`

	Changeable []string `json:"changeable,omitempty" doc:"with changeable=true: the ids of the slots that the asker may change"`
}

// OverviewRow is what one host, or all usable hosts of a class, have free. A class counts what its
// hosts are for: cores and memory, or storage.
type OverviewRow struct {
	Name         string         `json:"name" doc:"of the class or the host"`
	Hosts        int            `json:"hosts" doc:"how many are usable"`
	CPUs         int            `json:"cpus" doc:"cores of these hosts in all"`
	MemoryBytes  int64          `json:"memoryBytes"`
	StorageBytes int64          `json:"storageBytes"`
	Unusable     string         `json:"unusable,omitempty" doc:"why nothing new goes to this host"`
	Steps        []OverviewStep `json:"steps"`
	Devices      int            `json:"devices,omitempty" doc:"devices in service; only in a pool's row, which is named device:POOL"`

	Held []OverviewHeld `json:"held,omitempty" doc:"what the reservations in slots hold of a class or a pool; not in the row of a host"`
}

// OverviewHeld is what a reservation holds of a row for some time. A reservation has one entry for its slot or for
// each time that it ran, and further ones for its extra workers.
type OverviewHeld struct {
	Reservation  string    `json:"reservation" doc:"id of one of the slots"`
	From         time.Time `json:"from"`
	Until        time.Time `json:"until"`
	CPUs         int       `json:"cpus,omitempty"`
	MemoryBytes  int64     `json:"memoryBytes,omitempty"`
	StorageBytes int64     `json:"storageBytes,omitempty"`
	Devices      int       `json:"devices,omitempty"`
}

// OverviewStep has the free amounts of one step: those that the same hosts have free for the whole
// step, and the averages.
type OverviewStep struct {
	From             time.Time `json:"from"`
	CPUs             int       `json:"cpus" doc:"free on the same hosts for the whole step"`
	MemoryBytes      int64     `json:"memoryBytes"`
	StorageBytes     int64     `json:"storageBytes"`
	CPUsMean         int       `json:"cpusMean" doc:"free on average"`
	MemoryBytesMean  int64     `json:"memoryBytesMean"`
	StorageBytesMean int64     `json:"storageBytesMean"`
	Devices          int       `json:"devices,omitempty"`
	DevicesMean      float64   `json:"devicesMean,omitempty"`
}

// OverviewRequest says what an overview shows. What is zero has a default.
type OverviewRequest struct {
	From, Until time.Time // default: now, and a week after
	Project     string    // the only one whose reservations are listed; default: all that the asker may see
	By          string    // OverviewByClass, the default, or OverviewByHost
	Steps       int       // default 100
	Skip        int       // hosts, by name
	Slots       int       // at most so many reservations; default 200
	Past        bool      // the rows count what has run, instead of what is booked
	Load        bool      // the rows also count hosts that take nothing new, and a maintenance uses nothing
	Changeable  bool      // the answer says which slots the asker may change
}

// Share returns which part of the row is free in a step, 0 to 1: at least and on average, of the
// resource that is scarcest.
func (r OverviewRow) Share(s OverviewStep) (least, mean float64) {
	if r.Devices > 0 {
		return float64(s.Devices) / float64(r.Devices), s.DevicesMean / float64(r.Devices)
	}
	if r.Hosts == 0 || r.CPUs == 0 && r.MemoryBytes == 0 && r.StorageBytes == 0 {
		return 0, 0
	}
	least, mean = 1, 1
	for _, x := range [][3]int64{{int64(r.CPUs), int64(s.CPUs), int64(s.CPUsMean)}, {r.MemoryBytes, s.MemoryBytes, s.MemoryBytesMean}, {r.StorageBytes, s.StorageBytes, s.StorageBytesMean}} {
		if x[0] > 0 {
			least, mean = min(least, float64(x[1])/float64(x[0])), min(mean, float64(x[2])/float64(x[0]))
		}
	}
	return least, mean
}
