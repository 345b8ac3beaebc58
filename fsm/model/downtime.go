package model

import (
	"slices"
	"time"
)

// Downtime is an announced time at which nodes of a cluster will be off or paused.
type Downtime struct {
	Start, End time.Time
	Nodes      []string `json:",omitempty"` // empty: all
	Reason     string
}

// Covers reports whether the downtime is one of this node.
func (d Downtime) Covers(node string) bool {
	return len(d.Nodes) == 0 || slices.Contains(d.Nodes, node)
}

// IsTiedToHost reports whether a node uses hardware or files of its host, and so can never migrate.
func (n *Node) IsTiedToHost() bool {
	usesHardware := n.Devices != "" || n.Dedicated
	usesFiles := n.LocalDisk || n.Shares != ""
	return usesHardware || usesFiles
}
