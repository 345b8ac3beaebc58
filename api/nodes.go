package api

import (
	"fmt"
	"slices"
)

// Actions of a PowerRequest.
const (
	PowerRestart = "restart"
	PowerStop    = "stop"
	PowerStart   = "start"
)

// Limits of requests about nodes.
const (
	ConsoleLinesMax     = 10_000
	ConsoleLinesDefault = 100

	powerNodesMax = WorkersMax + 1 // a whole cluster
	wantPower     = "restart, stop or start"
)

// PowerRequest restarts, stops or starts nodes of a running cluster. The server acts on
// all named nodes, or on none.
type PowerRequest struct {
	Action string   `json:"action" enum:"restart,stop,start" doc:"restart: power off, then start with the same disk; stop: power off, until it is started; start: start what was stopped"`
	Nodes  []string `json:"nodes" doc:"names of nodes, each once, such as compute-1"`
	Now    bool     `json:"now,omitempty" doc:"with restart and stop: cut the power, without asking the guest; what it has not written is lost"`
}

// Validate checks the request. It cannot know whether the nodes exist.
func (r PowerRequest) Validate() []FieldError {
	var c checker
	if !slices.Contains([]string{PowerRestart, PowerStop, PowerStart}, r.Action) {
		c.bad("action", r.Action, wantPower)
	}
	if r.Action == PowerStart && r.Now {
		c.bad("now", "true", "nothing with start: it is for what powers off")
	}
	c.nodes(r.Nodes)
	return c.errs
}

// ReinstallRequest gives nodes of a running cluster new disks. The server acts on all named
// nodes, or on none.
type ReinstallRequest struct {
	Nodes         []string `json:"nodes" doc:"names of nodes, each once, such as compute-1 or frontend"`
	Deadline      string   `json:"deadline,omitempty" doc:"a worker gets its disk after this long even if jobs run on it; never if that is unknown; default: wait for ever"`
	AtOnce        int      `json:"atOnce,omitempty" minimum:"0" doc:"how many of the cluster's workers may be away at the same time; the others wait for their turn, and the deadline counts from there; default: all"`
	AllowDataLoss string   `json:"allowDataLoss,omitempty" doc:"the reservation's name: go on even if files of /scratch are lost, or if an old disk cannot be kept"`
}

// Validate checks the request. It cannot know whether the nodes exist.
func (r ReinstallRequest) Validate() []FieldError {
	var c checker
	c.nodes(r.Nodes)
	if r.Deadline != "" {
		c.length("deadline", r.Deadline, 0, DeadlineMax, wantDeadline)
	}
	if r.AllowDataLoss != "" && !nameShape.MatchString(r.AllowDataLoss) {
		c.bad("allowDataLoss", r.AllowDataLoss, "the name of the cluster")
	}
	if r.AtOnce < 0 {
		c.bad("atOnce", fmt.Sprint(r.AtOnce), "1 or more, or nothing for all at once")
	}
	return c.errs
}

// nodes checks the names of nodes in a request about them.
func (c *checker) nodes(names []string) {
	if len(names) == 0 || len(names) > powerNodesMax {
		c.bad("nodes", fmt.Sprintf("%d nodes", len(names)), fmt.Sprintf("1 to %d names of nodes, such as compute-1", powerNodesMax))
		return
	}
	seen := make(map[string]bool, len(names))
	for i, n := range names {
		if seen[n] {
			c.bad(fmt.Sprintf("nodes[%d]", i), n, "each node once")
		}
		seen[n] = true
	}
}

// Console is a part of the text that a node wrote to its serial console. The text is as
// the guest wrote it, control sequences included.
type Console struct {
	Text     string `json:"text"`
	Position string `json:"position" doc:"where the text ends: give it as after to get what follows"`
}
