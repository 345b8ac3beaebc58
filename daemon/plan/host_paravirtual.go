package plan

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Some hosts run only paravirtual machines. These have no firmware, and the host's kernel serves their disks.

// fullMachineRolls are the versions of rolls that know only the devices of a full machine.
var fullMachineRolls = []string{"base@1.1", "base@1.2", "home@1.0", "home@1.1", "scratch@1.0"}

// mayBeParavirtual reports whether nodes of these rolls work as paravirtual machines. An imported image has no rolls.
func mayBeParavirtual(rolls []string) bool {
	return len(rolls) > 0 && !slices.ContainsFunc(rolls, func(r string) bool {
		return slices.Contains(fullMachineRolls, r) || strings.HasPrefix(r, "netboot@")
	})
}

// needsFullMachine reports whether a node needs more than a paravirtual machine, whatever its rolls are.
func needsFullMachine(n *model.Node) bool { return n.LocalDisk || !n.DiskRates().IsZero() }

// besideSharedStore returns why a host may carry no nodes, or "". Any disk may come to lie in the shared store.
func besideSharedStore(v *fsm.View, h *model.Host) string {
	for store := range v.SharedStores() {
		switch {
		case store.Status == model.HostForgotten:
		case h.Paravirtual():
			return "its paravirtual machines cannot open disks of the shared store " + store.Name
		case h.NoFence != "":
			return "it could not be fenced off from the shared store " + store.Name
		}
	}
	return ""
}

// paravirtual refuses a change after which a node could not stay on its host.
func (w *changePlan) paravirtual() error {
	w.times.paravirtual = mayBeParavirtual(w.cmd.Rolls)
	for i := range w.r.Nodes {
		n := w.r.Nodes[i]
		h, _ := w.v.Host(n.Host)
		if !h.Paravirtual() || !w.r.Placed() {
			continue
		}
		n.Limits = w.cmd.Spec.Frontend.Limits
		for _, g := range w.cmd.Spec.Workers {
			if g.Name == n.Group {
				n.Limits = g.Limits
			}
		}
		if !w.times.paravirtual || needsFullMachine(&n) {
			return w.conflict(fmt.Sprintf("%s is a paravirtual machine, which takes no limits of disks, no older rolls and no netboot", n.Name),
				wording.Do("park the cluster, change it, and resume it"), wording.Do("or reserve it anew"))
		}
	}
	return nil
}
