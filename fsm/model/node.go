package model

import (
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// Node is one node with its placement.
type Node struct {
	Name        string
	Role        api.Role
	Group       string
	Appliance   string
	Netboot     bool `json:",omitempty"` // it installs itself from the frontend; see fsm/assignment_netboot.go
	LocalDisk   bool `json:",omitempty"` // its disk is on its own host; see fsm/node_disk_lost.go
	CPUs        int
	MemoryBytes int64
	// OverheadBytes is booked beside MemoryBytes; see fsm/host_memory.go. Nodes of older releases have none.
	OverheadBytes int64 `json:",omitzero"`
	// NextSize is what a running frontend gets at its next start, and FormerSize what its old guest may still use after
	// that. Resizes counts how often it has got another size. See fsm/node_resize.go.
	NextSize   GuestSize `json:",omitzero"`
	FormerSize GuestSize `json:",omitzero"`
	Resizes    int       `json:",omitzero"`
	DiskBytes  int64
	HomeBytes  int64 `json:",omitzero"` // of a frontend: booked beside DiskBytes; see fsm/disk_homes.go
	// Devices, Labels, Dedicated, UEFI, Shares and Closed are what it needs of its host's stocks; see fsm/host_devices.go.
	Devices    api.Devices    `json:",omitempty"`
	Labels     api.Labels     `json:",omitempty"`
	Dedicated  bool           `json:",omitempty"`
	UEFI       bool           `json:",omitzero"` // its image has no loader for BIOS
	Shares     api.Labels     `json:",omitzero"`
	Closed     bool           `json:",omitzero"` // only of a frontend; see fsm/project_access.go
	Limits     api.NodeLimits `json:",omitzero"`
	DiskClass  string         `json:",omitempty"` // class of storage that its disk needs; empty: any
	Host       string         // host ID; its seat while it is only promised; empty while parked
	Storage    string         // host ID of its volume; see Location
	Volume     string         // volume ID; empty until bound
	PrivateMAC string
	PrivateIP  string // address without prefix
	PublicMAC  string // frontend only
	PublicIP   string
	Generation uint64 // raised whenever the node is to start elsewhere
	State      string // api.Node.State
	Since      time.Time
	Message    string
	// Leaving says that the node is being drained, to be removed from its cluster. LeaveBy is the
	// time at which it goes although jobs run on it; zero: never. LeaveDue says that this time is
	// over. LeaveIndex is the Raft index at which it began to leave: earlier reports of the frontend
	// say nothing about its jobs now.
	// Joining says that the node was added to a running cluster, or was not waited for, and has not been ready since.
	Leaving    bool      `json:",omitempty"`
	LeaveBy    time.Time `json:",omitzero"`
	LeaveDue   bool      `json:",omitempty"`
	LeaveIndex uint64    `json:",omitempty"`
	Joining    bool      `json:",omitempty"`
	// LeftIndex is the Raft index from which on the node must not run; 0 until then.
	LeftIndex uint64 `json:",omitempty"`
	// Fenced says that the node was to be removed from a lost host, and has lost its disk; see fsm/node_cmd_fence.go.
	Fenced bool  `json:",omitempty"`
	Power  Power `json:",omitzero"`
	// Renewal is the disk that the worker gets once no job runs on it. Until then it is drained,
	// with LeaveBy, LeaveDue and LeaveIndex as above. Renewed says that it has got the disk, and
	// has not been ready since.
	Renewal *Volume `json:",omitempty"`
	Renewed bool    `json:",omitempty"`
	// DiscardsDisk says that the owner has consented to losing the files on the node's disk with its present renewal
	// or leave. The consent ends with that operation.
	DiscardsDisk bool `json:",omitempty"`
	// Queued is a disk that the worker gets after others (NodeReinstall.AtOnce).
	Queued *Queued `json:",omitempty"`
	// Successor says that the frontend's disk came while the cluster ran. Unrenewed says why its last
	// renewal was given up. See fsm/node_handover.go.
	Successor bool   `json:",omitempty"`
	Unrenewed string `json:",omitempty"`
	// Evict says that its host is being drained, and that it is to start on another one.
	Evict bool `json:",omitempty"`
	// Migration is set while the node moves to another host as it runs. Cold says that this has failed.
	// See fsm/node_migration.go.
	Migration *Migration `json:",omitempty"`
	Cold      bool       `json:",omitempty"`
	// Loan is set while the frontend has the worker's room; see fsm/node_room.go.
	Loan Loan `json:",omitempty"`
	// Rehosted is when the node last had to leave lost hosts, the latest first. Stays says why it does
	// not leave the lost host that it is on.
	Rehosted [RehostedMax]time.Time `json:",omitzero"`
	Stays    string                 `json:",omitempty"`
	Lag      Lag                    `json:",omitzero"`  // see fsm/node_config.go
	Full     string                 `json:",omitempty"` // Object.Full, as last measured
	Stalls   int                    `json:",omitempty"` // how often its boot has stood still; see fsm/node_boot.go
	// Owed is until when the node is refunded, because it is not ready by vcn's fault; see fsm/project_metering.go.
	Owed time.Time `json:",omitzero"`
	// Until is the promised end of an extra worker, and zero for any other node; see fsm/node_autoscaling.go.
	// ToEnd says that this was the end of the slot when it was promised.
	Until time.Time `json:",omitzero"`
	ToEnd bool      `json:",omitempty"`
	Quiet bool      `json:",omitempty"` // Object.Quiet, or it is stopped
}

// DoesNotBoot reports whether vcn has given up on the node's boot.
func (n *Node) DoesNotBoot() bool { return n.Stalls >= stallsMax }

// RehostedOften reports whether a node has left so many lost hosts lately that it is left alone.
func (n *Node) RehostedOften(now time.Time) bool {
	return n.Rehosted[RehostedMax-1].After(now.Add(-RehostedWithin))
}

// Kinds returns what the node books of its host's stocks, sorted.
func (n *Node) Kinds() (out []calendar.Count) {
	if n.Devices == "" && n.Labels == "" && !n.Dedicated && !n.UEFI && n.Shares == "" && !n.Closed {
		return nil
	}
	for pool, count := range n.Devices.All() {
		out = append(out, calendar.Count{Kind: calendar.Kind(pool), N: int64(count)})
	}
	for _, label := range n.Labels.List() {
		out = append(out, calendar.Count{Kind: calendar.Label(label), N: 1})
	}
	for _, name := range n.Shares.List() {
		out = append(out, calendar.Count{Kind: calendar.Share(name), N: 1})
	}
	if n.Closed {
		out = append(out, calendar.Count{Kind: calendar.Guard, N: 1})
	}
	if n.UEFI {
		out = append(out, calendar.Count{Kind: calendar.UEFI, N: 1})
	}
	if n.Dedicated {
		out = append(out, calendar.Count{Kind: calendar.Pinned, N: n.Guest()[calendar.Cores]})
	}
	slices.SortFunc(out, byKind)
	return out
}

// Extra reports whether the node is a worker that autoscaling has added.
func (n *Node) Extra() bool { return !n.Until.IsZero() }

// AwaitsEnd reports whether the node is an extra worker whose promised end has not been acted on.
func (n *Node) AwaitsEnd() bool {
	return n.Extra() && n.LeftIndex == 0 && !(n.Leaving && n.LeaveDue && n.LeaveBy.Equal(n.Until))
}

// CanBeProlonged reports whether the node is an extra worker that may still run jobs. It may be draining.
func (n *Node) CanBeProlonged(now time.Time) bool {
	stops := n.Leaving && (n.LeftIndex != 0 || n.Power.Off)
	return n.Until.After(now) && !stops
}

// Destination returns the host to which the node's memory is being copied, or nothing.
func (n *Node) Destination() string {
	if m := n.Migration; m != nil && !m.Switched {
		return m.To
	}
	return ""
}

// HasCededHost reports whether the node is still on a host whose later room it has given to others.
func (n *Node) HasCededHost() bool { return n.Destination() != "" && !n.Migration.Ceded.IsZero() }

// HoldsUntil returns until when the node holds its host or its destination, if its slot is held until a time.
func (n *Node) HoldsUntil(host string, until time.Time) time.Time {
	if host == n.Host && n.HasCededHost() {
		return Earliest(until, n.Migration.Ceded)
	}
	return until
}

// Class returns the class that a host needs to carry the node.
func (n *Node) Class() api.Class {
	if n.Role == api.RoleFrontend {
		return api.ClassGateway
	}
	return api.ClassCompute
}

// Shown returns the node's state in the API. The API's first release promised a fixed list
// of states. So a stopped node is shown as stopping, and stopped tells it apart.
func (n *Node) Shown() (state string, stopped bool) {
	if n.State == NodeStopped {
		return NodeStopping, true
	}
	return n.State, false
}

// AwaitsResize reports whether the node gets another size at its next start.
func (n *Node) AwaitsResize() bool { return n.NextSize != GuestSize{} }

// Restarted returns a copy of the node with the one size that it has after a start.
func (n *Node) Restarted() *Node {
	c := *n
	c.TakeNextSize()
	c.ForgetFormerSize()
	return &c
}

// Renews reports whether the node is drained for a new disk, or boots from one.
func (n *Node) Renews() bool { return n.Renewal != nil || n.Renewed }

// Drains is true of a worker that is stopped once no job runs on it.
func (n *Node) Drains() bool {
	return n.Leaving || n.Renewal != nil || n.Evict && n.Role == api.RoleWorker && !n.Power.Off
}

// ForRollout is true of a worker that is drained only because it is outdated, or lacks updates. Its disk has no id yet.
func (n *Node) ForRollout() bool { return n.Renewal != nil && n.Renewal.ID == "" }

// Power records the power commands for a node since its cluster came up.
type Power struct {
	// Off says that the node was stopped and shall not run until it is started.
	Off bool `json:",omitempty"`
	// Restarts counts the restarts that were asked for. The node's host compares it with
	// the count at the node's last start.
	Restarts uint64 `json:",omitempty"`
	// Cut says that the last command cuts the power without asking the guest.
	Cut bool `json:",omitempty"`
	// Last names the last command and its author: "stopped by an operator". Code asks OffCause.
	Last string `json:",omitempty"`
	// Index is the Raft index of the last command until the node's host has seen it.
	// Reports from before then are out of date.
	Index uint64 `json:",omitempty"`
	// BackBy is set while a node that was ready restarts. Before that time the node
	// does not count as lost.
	BackBy time.Time `json:",omitzero"`
}

// OffForSite reports whether the node is off for a reason that is not its owner's.
func (p *Power) OffForSite() bool { return p.OffCause() == OffEvicted || p.OffCause() == OffLent }

// stallsMax is the stall at which vcn gives up.
const stallsMax = 3

// DevicesOf returns the devices of all nodes together.
func DevicesOf(nodes []Node) api.Devices {
	counts := map[string]int{}
	for i := range nodes {
		for pool, n := range nodes[i].Devices.All() {
			counts[pool] += n
		}
	}
	if len(counts) == 0 {
		return ""
	}
	return api.DevicesOf(counts)
}

// hasExtras reports whether some node is an extra worker. slices.ContainsFunc would copy each node, and they are large.
func hasExtras(nodes []Node) bool {
	for i := range nodes {
		if nodes[i].Extra() {
			return true
		}
	}
	return false
}

// Fixed returns the nodes that are no extra workers.
func Fixed(nodes []Node) []Node {
	if !hasExtras(nodes) {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.Extra() })
}

// Room returns how many workers a group with upTo may still get, beside some nodes.
func Room(g api.WorkerGroup, nodes []Node) int {
	room := g.UpTo
	for i := range nodes {
		if n := &nodes[i]; n.Group == g.Name && n.LeftIndex == 0 {
			room--
		}
	}
	return max(room, 0)
}

// FreeNames returns the names of the next workers of a group: those with the lowest numbers that no node has.
func FreeNames(group string, nodes []Node, count int) (names []string) {
	taken := make(map[string]bool, len(nodes))
	for i := range nodes {
		taken[nodes[i].Name] = true
	}
	for i := 0; len(names) < count; i++ {
		if name := group + "-" + strconv.Itoa(i); !taken[name] {
			names = append(names, name)
		}
	}
	return names
}

// Lag says how far a node is behind its cluster. It is zero if the node has the latest change.
type Lag struct {
	State string `json:",omitempty"` // api.ConfigUpdating, api.ConfigFailed or api.ConfigDeferred
	Why   string `json:",omitempty"`
	// Index is the Raft index of the latest change, until the node's host has seen it.
	Index uint64 `json:",omitempty"`
	// Due is when the lag begins to last. It is zero once it does, and while the node cannot be reached.
	Due   time.Time `json:",omitzero"`
	Lasts bool      `json:",omitempty"`
}

// WorkerOf returns a worker of a group, without overhead.
func WorkerOf(g api.WorkerGroup, diskClass, name string) Node {
	n := NodeOf(g.NodeShape)
	n.Name, n.Role, n.Group, n.Appliance = name, api.RoleWorker, g.Name, g.Appliance
	n.Netboot, n.LocalDisk, n.Devices, n.Labels, n.Dedicated = g.Netboot(), g.LocalDisks(), g.Devices, g.Needs, g.Dedicated
	if !n.LocalDisk {
		n.DiskClass = diskClass
	}
	return n
}

// Migration is one try to move a running node.
type Migration struct {
	From, To     string // host IDs
	Index        uint64 // Raft index at which it began; it tells tries apart
	Generation   uint64 // that the node has on the new host
	User, Secret string // CHAP, of that generation
	Switched     bool   `json:",omitempty"`
	// Ceded is from when on the node's room on its old host is promised to others. Zero: the node keeps it until the switch.
	Ceded time.Time `json:",omitzero"`
}

// Queued is a new disk for a worker whose turn has not come.
type Queued struct {
	ID, User, Secret string
	AtOnce           int           // how many workers of the cluster may be without their disks then
	Patience         time.Duration // for jobs, from its turn on; zero: for ever
}

func (q *Queued) Volume() *Volume {
	return &Volume{Disk: Disk{ID: q.ID, User: q.User, Secret: q.Secret}}
}
