package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/placement"
)

// This file explains refusals that another start or fewer workers would not help: nodes
// that are too large, and offers that the project itself holds.

// tooLarge names a node that is larger than any host of its class, and the largest such host. It
// is empty if each node fits into an empty host. A request that is too large would wait in vain.
func tooLarge(v *fsm.View, nodes []placement.NodeRequest) string {
	hosts := v.Hosts()
	seen := map[placement.NodeRequest]bool{}
	for _, n := range nodes {
		name := n.Name
		n.Name, n.Host, n.Storage = "", "", ""
		if seen[n] {
			continue
		}
		seen[n] = true
		class := api.ClassCompute
		if n.Frontend {
			class = api.ClassGateway
		}
		if why := largestOf(hosts, class, func(h *fsm.Host) bool { return h.CPUs >= n.CPUs && h.OfferedMemory() >= n.MemoryBytes }); why != "" {
			memory := api.Quantity(n.MemoryBytes-n.OverheadBytes).Short() + " of memory"
			if n.OverheadBytes > 0 && largestOf(hosts, class, func(h *fsm.Host) bool {
				return h.CPUs >= n.CPUs && h.OfferedMemory() >= n.MemoryBytes-n.OverheadBytes
			}) == "" { // it would fit without its overhead
				memory += " + " + api.Quantity(n.OverheadBytes).Short() + " overhead"
			}
			return fmt.Sprintf("%s: %s wants %s and %s, and no host is that large; %s", class, name, count(n.CPUs, "core"), memory, why)
		}
		if why := largestOf(hosts, api.ClassStorage, func(h *fsm.Host) bool { return h.StorageBytes >= n.DiskBytes }); why != "" {
			return fmt.Sprintf("%s: %s wants a disk of %s, and no host is that large; %s", api.ClassStorage, name, api.Quantity(n.DiskBytes).Short(), why)
		}
	}
	return ""
}

// largestOf describes the largest hosts of a class. It is empty if a node fits one of them, or if
// the class has no hosts: then the node's size is not the reason.
func largestOf(hosts []fsm.Host, class api.Class, fits func(*fsm.Host) bool) string {
	var cores, memory, storage *fsm.Host
	for i := range hosts {
		h := &hosts[i]
		if !slices.Contains(h.Classes, class) {
			continue
		}
		if fits(h) {
			return ""
		}
		if cores == nil || h.CPUs > cores.CPUs || h.CPUs == cores.CPUs && h.OfferedMemory() > cores.OfferedMemory() {
			cores = h
		}
		if memory == nil || h.OfferedMemory() > memory.OfferedMemory() || h.OfferedMemory() == memory.OfferedMemory() && h.CPUs > memory.CPUs {
			memory = h
		}
		if storage == nil || h.StorageBytes > storage.StorageBytes {
			storage = h
		}
	}
	size := func(h *fsm.Host) string {
		return fmt.Sprintf("%s and %s of memory", count(h.CPUs, "core"), api.Quantity(h.OfferedMemory()).Short())
	}
	switch {
	case cores == nil:
		return ""
	case class == api.ClassStorage:
		return "the largest has " + api.Quantity(storage.StorageBytes).Short()
	case cores.CPUs == memory.CPUs && cores.OfferedMemory() == memory.OfferedMemory():
		return "the largest has " + size(cores)
	}
	return "the largest have " + size(cores) + ", and " + size(memory)
}

// smaller is the advice for nodes that are too large.
const smaller = "ask for smaller nodes, and for more of them; to wait is of no use"

// outsized returns the refusal of a node that is larger than any host.
func outsized(no *Refusal, why string) error {
	p := *no
	p.Detail, p.Reasons, p.Next = "no host is that large", []string{why}, smaller
	return &p
}

// heldInTheWay returns the offers that a project has to give up for its request to fit: one offer
// if that is enough, else all of them. inv already leaves out the hold except.
func heldInTheWay(v *fsm.View, inv *placement.Inventory, project, except string, now time.Time, fits func(*placement.Inventory) bool) []fsm.Hold {
	own := slices.DeleteFunc(v.Holds(), func(h fsm.Hold) bool { return h.Project != project || h.ID == except || !h.Expires.After(now) })
	if len(own) == 0 {
		return nil
	}
	all := inv.Clone()
	for _, h := range own {
		all.Remove(v.BookingsOf(h.ID)...)
	}
	if !fits(all) {
		return nil
	}
	for _, h := range own[:min(len(own), blockersMax)] {
		one := inv.Clone()
		one.Remove(v.BookingsOf(h.ID)...)
		if fits(one) {
			return []fsm.Hold{h}
		}
	}
	return own
}

// heldText describes the offers that are in the way, and says how to release them.
func heldText(holds []fsm.Hold, zone *time.Location) (why, next string) {
	var names, commands []string
	for _, h := range holds {
		o := h.Offers[0]
		names = append(names, fmt.Sprintf("%s (until %s)", o.Spec.Name, h.Expires.In(zone).Format("2006-01-02T15:04Z07:00")))
		commands = append(commands, "vcnctl offer release "+o.ID)
	}
	return "offers that your project holds are in the way: " + strings.Join(names, ", "), "give them up: " + strings.Join(commands, " && ")
}
