package api

import "time"

// Phase is one step of provisioning with its times. End is nil while it runs.
type Phase struct {
	Name  string     `json:"name" enum:"images,volumes,networks,boot,ready"`
	Start time.Time  `json:"start"`
	End   *time.Time `json:"end,omitempty"`
	Note  string     `json:"note,omitempty"`
}

// Period is a time in which a reservation ran, with its planned slot and its usage. The
// usage of a reservation is the sum over its periods.
type Period struct {
	Start            time.Time  `json:"start" doc:"time from which the cluster could be used in its slot"`
	End              *time.Time `json:"end,omitempty" doc:"time at which its nodes were told to stop; none while the period lasts"`
	Reason           string     `json:"reason,omitempty" doc:"why the period ended"`
	PlannedStart     time.Time  `json:"plannedStart"`
	PlannedEnd       time.Time  `json:"plannedEnd"`
	Seconds          int64      `json:"seconds" doc:"running time so far. The oldest of more than 100 periods are joined into one, whose running time is less than end minus start"`
	NodeSeconds      int64      `json:"nodeSeconds" doc:"running time summed over nodes; workers that joined or left count for their own time"`
	CPUSeconds       int64      `json:"cpuSeconds" doc:"running time summed over cores"`
	MemoryMiBSeconds int64      `json:"memoryMiBSeconds" doc:"running time summed over MiB of memory"`
}
