package api

import (
	"cmp"
	"slices"
)

// NodeShape is the size of one node.
type NodeShape struct {
	CPUs   int      `json:"cpus,omitempty" doc:"cores, 1-255. Each is one hardware thread of the host; default 1"`
	Memory Quantity `json:"memory,omitempty" doc:"256MiB-4TiB; default 512MiB"`
	Disk   Quantity `json:"disk,omitempty" doc:"4GiB-16TiB; default 4GiB"`

	Limits NodeLimits `json:"limits,omitzero" change:"in place" doc:"rates of disks and network. A limit can be raised, lowered and removed"`
}

// Size returns the shape without its limits. A node that runs cannot change that part.
func (n NodeShape) Size() NodeShape {
	n.Limits = NodeLimits{}
	return n
}

// WorkerGroup is workers of one shape and one appliance.
type WorkerGroup struct {
	Name      string `json:"name,omitempty" change:"never" doc:"prefix of the node names, 1-30 of a-z, 0-9 and '-'; default compute"`
	Count     int    `json:"count" doc:"1-1000; with upTo also 0, and in a run with no other group for jobs"`
	NodeShape `json:",inline"`
	Appliance string `json:"appliance,omitempty" change:"never" doc:"kind of node: worker, login (people work there), data (it serves storage) or one that a roll defines. No scheduler starts jobs on login and data nodes; default worker"`
	Boot      string `json:"boot,omitempty" change:"never" doc:"clone: each disk is a copy of the image. network: each node gets an empty disk and installs itself from the frontend; default clone"`
	Disks     string `json:"disks,omitempty" change:"never" doc:"shared: each disk is on a storage host, and follows its node to another host. A plain worker gets a new one if that store is lost for ten minutes. kept: as shared, but the worker waits for its store. local: it is on the node's own host, and a node that has to leave its host gets a new one; default shared"`

	Devices   Devices `json:"devices,omitempty" change:"never" doc:"devices of each worker by pool, such as {a100: 2}, at most 16; default: none"`
	Needs     Labels  `json:"needs,omitempty" change:"never" doc:"labels that the workers' hosts must have, such as [ib]; default: none"`
	Dedicated bool    `json:"dedicated,omitempty" change:"never" doc:"each worker has whole cores to itself, and huge pages, on the NUMA node of its devices; cpus must be even; default false"`

	UpTo int `json:"upTo,omitempty" change:"in place" doc:"the group grows to so many workers while jobs wait, as far as calendar, quota and budget allow. These extra workers go when they are idle; default: it does not grow"`
	// ExtraOnly is false once a group has been decoded, or has got its defaults: its Count is 0 then.
	ExtraOnly bool `json:"extraOnly,omitempty" change:"in place" doc:"with count: 1, the same as count: 0. Answers have this form, because their count is never below 1; default false"`
}

// How workers are laid over hosts.
const (
	PlacementSpread = "spread"
	PlacementPack   = "pack"
)

// Where workers have their disks.
const (
	DisksShared = "shared"
	DisksKept   = "kept"
	DisksLocal  = "local"
)

// LocalDisks reports whether the group's nodes have their disks on their own hosts.
func (g WorkerGroup) LocalDisks() bool { return g.Disks == DisksLocal }

// or returns the shape with the sizes of another one where it has none.
func (n NodeShape) or(other NodeShape) NodeShape {
	return NodeShape{CPUs: cmp.Or(n.CPUs, other.CPUs), Memory: cmp.Or(n.Memory, other.Memory), Disk: cmp.Or(n.Disk, other.Disk), Limits: n.Limits.Or(other.Limits)}
}

// HasNoWorkers reports whether one group runs jobs, and can have no worker. Only a run may be so.
func (s Spec) HasNoWorkers() bool {
	groups := slices.DeleteFunc(slices.Clone(s.Workers), func(g WorkerGroup) bool { return !g.RunsJobs() })
	return len(groups) == 1 && groups[0].Count == 0 && groups[0].UpTo == 0
}

// RemainingGroups returns the groups without those that are empty. A run that would have no group for jobs keeps its
// first one, which gives later workers their shape.
func (s Spec) RemainingGroups() (left []WorkerGroup) {
	kept := -1
	if s.Run != nil && !slices.ContainsFunc(s.Workers, func(g WorkerGroup) bool { return g.RunsJobs() && g.Most() > 0 }) {
		kept = slices.IndexFunc(s.Workers, WorkerGroup.RunsJobs)
	}
	for i, g := range s.Workers {
		if g.Most() > 0 || i == kept {
			left = append(left, g)
		}
	}
	return left
}

// disks checks where a group has its disks.
func (c *checker) disks(at string, g WorkerGroup) {
	switch {
	case g.Disks != "" && g.Disks != DisksShared && g.Disks != DisksKept && !g.LocalDisks():
		c.bad(at+".disks", g.Disks, DisksShared+", "+DisksKept+" or "+DisksLocal)
	case g.LocalDisks() && g.Appliance == DataAppliance:
		c.bad(at+".disks", g.Disks, DisksShared+": data nodes must keep their files when they change hosts")
	}
}
