package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	// DataAppliance is that of nodes which serve storage. No scheduler starts jobs there.
	DataAppliance = "data"
	// ScratchGroup names the data nodes that a Scratch stands for, and their roll.
	ScratchGroup = "scratch"

	ScratchOverMax = 100
	ScratchMin     = 1 * GiB
	// ScratchPartMax is the largest part that one data node keeps. Its disk is then below DiskMax.
	ScratchPartMax = 12 * TiB

	scratchMemory = 1 * GiB
	// A data node's disk has scratchSystem for its image, and a fifth more than its part: the file
	// system has tables, and the roll leaves a tenth of the disk free.
	scratchSystem = 3 * GiB
)

// Scratch asks for /scratch on nodes of its own. [Spec.Defaults] turns it into a worker group, so
// that the group is booked, shown and changed as any other.
type Scratch struct {
	Size Quantity `json:"size" doc:"room for files, from 1GiB to 12TiB for each data node"`
	Over int      `json:"over,omitempty" doc:"number of data nodes, whose disks go to different storage hosts, 1-100; default 1"`
}

func (s Scratch) String() string {
	if s.Over <= 1 {
		return s.Size.Short() + " on 1 data node"
	}
	return fmt.Sprintf("%s over %d data nodes", s.Size.Short(), s.Over)
}

// group returns the data nodes that have room for a valid scratch.
func (s Scratch) group() WorkerGroup {
	over := Quantity(cmp.Or(s.Over, 1))
	partGiB := (s.Size + over*GiB - 1) / (over * GiB)
	return WorkerGroup{Name: ScratchGroup, Count: int(over), Appliance: DataAppliance,
		NodeShape: NodeShape{Memory: scratchMemory, Disk: (partGiB+(partGiB+4)/5)*GiB + scratchSystem}}
}

// withScratchGroup returns the specification with a group in the place of its Scratch. A wrong
// Scratch stays, so that Validate names it.
func (s Spec) withScratchGroup() Spec {
	var c checker
	if c.scratch(s); s.Scratch != nil && len(c.errs) == 0 && len(s.Workers) > 0 {
		s.Workers, s.Scratch = append(slices.Clip(s.Workers), s.Scratch.group()), nil
	}
	return s
}

// ScratchSpace returns the size and number of the data nodes named scratch, after Defaults. It is nil
// without such a group.
func (s Spec) ScratchSpace() *Scratch {
	for _, g := range s.Workers {
		if g.Name == ScratchGroup && g.Appliance == DataAppliance {
			partGiB := (g.Disk - scratchSystem) * 5 / 6 / GiB
			return &Scratch{Size: max(partGiB, 1) * GiB * Quantity(g.Count), Over: g.Count}
		}
	}
	return nil
}

func (c *checker) scratch(s Spec) {
	if s.Scratch == nil {
		return
	}
	size, over := s.Scratch.Size, cmp.Or(s.Scratch.Over, 1)
	c.number("scratch.over", over, 1, ScratchOverMax)
	if most := ScratchPartMax * Quantity(min(max(over, 1), ScratchOverMax)); size < ScratchMin || size > most {
		c.bad("scratch.size", size.String(), fmt.Sprintf("%s to %s: a data node keeps at most %s", ScratchMin, most, ScratchPartMax))
	}
	for i, g := range s.Workers {
		if g.Name == ScratchGroup {
			c.bad(fmt.Sprintf("workers[%d].name", i), g.Name, "another name: the field scratch makes a group with this one")
		}
	}
}

// RunsJobs reports whether schedulers start jobs on the group's nodes.
func (g WorkerGroup) RunsJobs() bool {
	return g.Appliance != LoginAppliance && g.Appliance != DataAppliance
}

// AllRolls returns the rolls that the specification names, and those that its groups need.
func (s Spec) AllRolls() []string {
	all := slices.Clip(s.Rolls)
	need := func(name string) {
		if !slices.ContainsFunc(all, func(r string) bool { return r == name || strings.HasPrefix(r, name+"@") }) {
			all = append(all, name)
		}
	}
	if s.ScratchSpace() != nil {
		need(ScratchGroup)
	}
	if slices.ContainsFunc(s.Workers, WorkerGroup.Netboot) {
		need(NetbootRoll)
	}
	return all
}
