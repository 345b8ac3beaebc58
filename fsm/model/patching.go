package model

import (
	"slices"
	"time"

	"vcn/api"
)

// PatchPace has the times that follow from the policy patchWithin; docs/design/images.md draws them.
type PatchPace struct {
	Within time.Duration
	Since  time.Time // when the policy was switched on, or last shortened
}

// Check returns the pause between two checks of an image against the mirror.
func (p PatchPace) Check() time.Duration { return p.Within / 14 }

// Lead returns how long before their deadline workers begin to be renewed. Until then updates gather.
func (p PatchPace) Lead() time.Duration { return p.Within / 2 }

// Notice returns how long owners know of a restart or a loss before it happens.
func (p PatchPace) Notice() time.Duration { return p.Within / 4 }

// Slack returns how long before its deadline a renewal has to begin.
func (p PatchPace) Slack() time.Duration { return min(p.Within/8, time.Hour) }

// Deadline returns when a node has to have an update that became known at a time. The mirror may have had it since the
// check before. A new policy, and a cluster that has just come back, leave time for the notice.
func (p PatchPace) Deadline(known, readyAt time.Time) time.Time {
	byPolicy := p.Within - p.Check()
	times := []time.Time{known.Add(byPolicy), p.Since.Add(byPolicy), readyAt.Add(p.Lead())}
	return slices.MaxFunc(times, time.Time.Compare).Truncate(time.Second)
}

// Patching is what the leader has told and begun for the updates of one cluster; see fsm/node_patching.go. It is
// replaced, and never changed.
type Patching struct {
	Restart  PatchRestart       `json:",omitzero"`
	Turns    []PatchTurn        `json:",omitempty"`
	Drops    []PatchDrop        `json:",omitempty"`
	Warnings []api.PatchWarning `json:",omitempty"`
}

// NodeDisk is a node as long as it has one disk.
type NodeDisk struct{ Node, Disk string }

// NodeDisk returns the node with its present disk.
func (n *Node) NodeDisk() NodeDisk { return NodeDisk{n.Name, n.Volume} }

// NodeDisks returns some nodes with their present disks.
func NodeDisks(nodes []*Node) (out []NodeDisk) {
	for _, n := range nodes {
		out = append(out, n.NodeDisk())
	}
	return out
}

// NodeNames returns the names of some nodes.
func NodeNames(nodes []NodeDisk) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Node)
	}
	return names
}

// HasLogins reports whether people work on the node.
func (n *Node) HasLogins() bool {
	return n.Role == api.RoleFrontend || n.Appliance == api.LoginAppliance
}

// PatchRestart is the announced renewal of nodes with logins.
type PatchRestart struct {
	Nodes      []NodeDisk `json:",omitempty"`
	At, Latest time.Time  // its owner may move At up to Latest
	Told       time.Time  // when At was last announced; the state sets it
	Reminded   bool       `json:",omitempty"`
}

// Announced reports whether there is a restart.
func (r *PatchRestart) Announced() bool { return len(r.Nodes) > 0 }

// PatchTurn is a node that is being renewed, until it is back. A worker is drained meanwhile.
type PatchTurn struct {
	NodeDisk
	Index uint64 // Raft index at which it began; the state sets it
	// Asked is when the node was idle, and was asked what people have added to it. Cleared says that all of that was
	// named, and that the node gets its new disk or leaves.
	Asked   time.Time `json:",omitzero"`
	Cleared bool      `json:",omitempty"`
	// Booting is when the leader first saw the node with its new disk.
	Booting time.Time `json:",omitzero"`
}

// PatchDrop has what an owner was told that some nodes will lose.
type PatchDrop struct {
	Nodes   []NodeDisk
	Items   []api.Addition `json:",omitempty"` // without versions, which updates in place change
	More    int            `json:",omitempty"`
	Unknown bool           `json:",omitempty"`
	Told    time.Time      // the state sets it
	From    time.Time      // the end of the notice
}

// Names reports whether the drop names all of what a node has said, or that it could not say.
func (d *PatchDrop) Names(added api.NodeAdditions) bool {
	if !added.IsCurrent() && !d.Unknown {
		return false
	}
	unnamed := func(a api.Addition) bool {
		a.Version = ""
		return !slices.Contains(d.Items, a)
	}
	return added.More <= d.More && !slices.ContainsFunc(added.Items, unnamed)
}

// IsZero reports whether nothing is told or under way.
func (p Patching) IsZero() bool {
	return !p.Restart.Announced() && len(p.Turns)+len(p.Drops)+len(p.Warnings) == 0
}

// Turn returns the turn of a node that still has the disk with which that began, or nil.
func (p *Patching) Turn(n *Node) *PatchTurn {
	if i := slices.IndexFunc(p.Turns, func(t PatchTurn) bool { return t.NodeDisk == n.NodeDisk() }); i >= 0 {
		return &p.Turns[i]
	}
	return nil
}

// Cleared reports whether a node is to lose its present disk now.
func (p *Patching) Cleared(n *Node) bool {
	turn := p.Turn(n)
	return turn != nil && turn.Cleared
}

// Renews reports whether a node is cleared, or boots from the disk that it has got since.
func (p *Patching) Renews(n *Node) bool {
	return slices.ContainsFunc(p.Turns, func(t PatchTurn) bool { return t.Node == n.Name && t.Cleared })
}

// RestartBegun reports whether a node of the restart has its turn.
func (p *Patching) RestartBegun() bool {
	return slices.ContainsFunc(p.Turns, func(t PatchTurn) bool { return slices.Contains(p.Restart.Nodes, t.NodeDisk) })
}

// Drop returns what was named of a node's disk. It is zero if nothing was.
func (p *Patching) Drop(n *Node) PatchDrop {
	for _, d := range p.Drops {
		if slices.Contains(d.Nodes, n.NodeDisk()) {
			return d
		}
	}
	return PatchDrop{}
}

// MayDrop reports whether a node has no additions, or only such whose notice is over.
func (p *Patching) MayDrop(n *Node, added api.NodeAdditions, now time.Time) bool {
	d := p.Drop(n)
	return new(PatchDrop).Names(added) || d.Names(added) && !d.From.After(now)
}
