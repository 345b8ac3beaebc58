package api

import "time"

// States of a drain.
const (
	DrainNone    = "none"
	DrainRunning = "draining"
	DrainDone    = "drained"
)

// DrainRequest has the nodes and disks of a host move to other hosts.
type DrainRequest struct {
	Reason string   `json:"reason" doc:"why, for everybody whom it concerns; at most 200 bytes"`
	Rate   Quantity `json:"rate,omitempty" doc:"bytes a second for each disk that moves, at least 1MiB; default: no bound"`
}

// Validate checks the request.
func (r DrainRequest) Validate() []FieldError {
	var c checker
	c.reason("reason", r.Reason, false)
	c.moveRate(r.Rate)
	return c.errs
}

// Drain is how far a host is with giving its nodes to others, or what that would do.
type Drain struct {
	Host    string       `json:"host" doc:"name"`
	State   string       `json:"state" enum:"none,draining,drained" doc:"drained: no node is left that can move, and no disk"`
	Blocked bool         `json:"blocked,omitempty" doc:"it is draining only because of disks that cannot move"`
	Nodes   []DrainNode  `json:"nodes" doc:"those that are on the host now"`
	Stay    int          `json:"stay" doc:"nodes among them that cannot move"`
	Disks   []DrainDisks `json:"disks,omitempty" doc:"disks and data volumes that are on the host now"`
}

// DrainDisks is a data volume on a host, or the disks that one cluster has there.
type DrainDisks struct {
	Project   string     `json:"project"`
	Name      string     `json:"name" doc:"of the reservation or the data volume"`
	Nodes     []string   `json:"nodes,omitempty" doc:"the nodes whose disks these are; none for a data volume"`
	State     State      `json:"state,omitempty" doc:"of the reservation"`
	Size      Quantity   `json:"size"`
	SizeBytes int64      `json:"sizeBytes"`
	Until     *time.Time `json:"until,omitempty" doc:"how long they are kept at most, unless their owner extends it; absent: for ever"`
	Moves     bool       `json:"moves,omitempty" doc:"a drain moves at least one of these disks to another store of the same class"`
	Why       string     `json:"why,omitempty" doc:"progress of the move"`
	Stays     string     `json:"stays,omitempty" doc:"why at least one of these disks cannot move"`
}

// DrainNode is a node on a host that is drained, or may be.
type DrainNode struct {
	Cluster string `json:"cluster" doc:"its reservation, as PROJECT/NAME"`
	Node    string `json:"node"`
	Moves   bool   `json:"moves" doc:"it restarts on another host, or goes on there"`
	Live    bool   `json:"live,omitempty" doc:"it migrates while it runs, and nothing in it ends"`
	Why     string `json:"why,omitempty" doc:"why it cannot move, or what it waits for"`
	Seconds int    `json:"seconds,omitempty" doc:"an estimate: the time that its cluster took to boot or, if live, to copy its whole memory once"`
}
