package api

import (
	"fmt"
	"strings"
	"time"
)

// WasteWeeksMax is for how many weeks hosts remember the requests that they have refused.
const WasteWeeksMax = 13

// Waste compares booked hours with used and refused ones.
type Waste struct {
	Weeks   []WasteRow       `json:"weeks" doc:"one row for each week and resource, the newest week first"`
	Refused []RefusedRequest `json:"refused" doc:"the requests of these weeks for which hosts had no room, the newest first"`
}

// WasteRow is one resource in one week. The present week counts until now.
type WasteRow struct {
	Week     string  `json:"week" doc:"its Monday, in UTC"`
	Resource string  `json:"resource" doc:"cores, memory, or device: and the name of a pool"`
	Unit     string  `json:"unit"`
	Booked   float64 `json:"booked" doc:"hours that were booked and not refunded"`
	Used     float64 `json:"used" doc:"the part of it in which a node had a login, a job or load, or had had one within five minutes"`
	Refused  float64 `json:"refused" doc:"the whole slots of the requests that were refused in this week"`
}

// Idle returns the hours that were booked and not used.
func (r WasteRow) Idle() float64 { return max(r.Booked-r.Used, 0) }

// RefusedRequest is a request for a cluster for which hosts had no room.
type RefusedRequest struct {
	Time     time.Time     `json:"time" doc:"when it was refused"`
	Project  string        `json:"project"`
	Name     string        `json:"name"`
	Start    time.Time     `json:"start" doc:"the earliest start that it asked for"`
	Seconds  int64         `json:"seconds" doc:"length of its slot"`
	Frontend NodeShape     `json:"frontend"`
	Workers  []WorkerGroup `json:"workers"`
	Waited   bool          `json:"waited,omitempty" doc:"it was on the waitlist until its latest start"`
}

// Figures returns booked, used, idle, the idle share and refused, for a table.
func (r WasteRow) Figures() []string {
	share := "-"
	if r.Booked > 0 {
		share = fmt.Sprintf("%.0f%%", 100*r.Idle()/r.Booked)
	}
	hours := func(h float64) string { return fmt.Sprintf("%.1f", h) }
	return []string{hours(r.Booked), hours(r.Used), hours(r.Idle()), share, hours(r.Refused)}
}

// Size describes the workers that the request asked for.
func (q RefusedRequest) Size() string {
	var groups []string
	for _, g := range q.Workers {
		cores := fmt.Sprint(g.CPUs, " cores")
		if g.CPUs == 1 {
			cores = "1 core"
		}
		groups = append(groups, strings.TrimSuffix(fmt.Sprintf("%d × %s, %s, %s", g.Count, cores, g.Memory.Short(), g.Hardware()), ", "))
	}
	return strings.Join(groups, "; ")
}

// Length returns that of its slot.
func (q RefusedRequest) Length() time.Duration { return time.Duration(q.Seconds) * time.Second }
