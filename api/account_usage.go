package api

import "time"

// AccountLimit names what an account can run out of on a frontend.
type AccountLimit string

// The limits of an account.
const (
	AccountMemory AccountLimit = "memory"
	AccountTasks  AccountLimit = "tasks"
	AccountHome   AccountLimit = "home"
)

// AccountUsage is what an account uses on the frontend, as the frontend reports it.
type AccountUsage struct {
	Account          string         `json:"account"`
	MemoryBytes      int64          `json:"memoryBytes" doc:"without cached files"`
	MemoryShareBytes int64          `json:"memoryShareBytes" doc:"its fair share now; it may use more until memory runs out"`
	Tasks            int64          `json:"tasks" doc:"processes and threads"`
	TasksMax         int64          `json:"tasksMax"`
	CPUPercent       int64          `json:"cpuPercent" doc:"100 is one busy core"`
	HomeBytes        int64          `json:"homeBytes" doc:"0 if the disk of the homes does not count"`
	HomeQuotaBytes   int64          `json:"homeQuotaBytes,omitempty"`
	Near             []AccountLimit `json:"near,omitempty" enum:"memory,tasks,home" doc:"the limits of which it uses 90% or more"`
	Exceeded         AccountLimit   `json:"exceeded,omitempty" enum:"memory,tasks" doc:"the limit at which it last lost a program"`
	ExceededAt       time.Time      `json:"exceededAt,omitzero"`
}
