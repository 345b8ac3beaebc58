package fsm

import (
	"fmt"

	"vcn/fsm/model"
	"vcn/internal/vcpu"
)

// A host fits a running node if the node can go on there from its memory, with the same CPU flags. One such host
// is enough for a live migration. That needs Host.GuestCPU, which only log format 8 has. Without it, all hosts must be alike.

// hasFittingHost reports whether a node could migrate, given room. A node for which no other host is in service
// must not be stopped, so it counts as well.
func (r reader) hasFittingHost(n *model.Node) bool {
	here, err := r.host(n.Host)
	if err != nil || !here.GuestCPU.Known() {
		return r.alike(n)
	}
	guest := r.guestCPU(n)
	for h := range r.others(n) {
		if mismatch(guest, here, h) == "" {
			return true
		}
	}
	return !r.elsewhere(n)
}

// guestCPU returns what the node's host has reported of its CPU.
func (r reader) guestCPU(n *model.Node) vcpu.Guest {
	disk, ok := first[model.Volume](r, tabVolumes, "id", key(n.Volume))
	if !ok {
		return vcpu.Guest{}
	}
	o, ok := r.object(n.Host, model.KindNode, nodeID(disk.Reservation, n.Name))
	if !ok {
		return vcpu.Guest{}
	}
	return o.CPU
}

// MigrationRefused says why a host does not fit a running node. It is empty if the host fits, or if all hosts must be alike.
func (r reader) MigrationRefused(n *model.Node, host string) string {
	here, err := r.host(n.Host)
	if err != nil || !here.GuestCPU.Known() {
		return ""
	}
	there, err := r.host(host)
	if err != nil {
		return err.Error()
	}
	return mismatch(r.guestCPU(n), here, there)
}

// mismatch says why a guest cannot migrate from one host to another. It is empty if it can.
func mismatch(guest vcpu.Guest, here, there *model.Host) string {
	if there.Accel != here.Accel {
		return fmt.Sprintf("host %s runs guests with %s, and %s with %s", here.Name, here.Accel, there.Name, there.Accel)
	}
	if guest.Model == "" || !there.GuestCPU.Known() {
		return exactMismatch(guest, here, there)
	}
	if why := guest.Mismatch(here.GuestCPU, there.GuestCPU); why != "" {
		return "host " + there.Name + " " + why
	}
	return ""
}

// exactMismatch is mismatch for a guest that would take whatever flags its new host has. Nothing below it may differ.
func exactMismatch(guest vcpu.Guest, here, there *model.Host) string {
	const needs = "it needs a host that is equal to its own: "
	otherOffer := there.GuestCPU.Known() && there.GuestCPU != here.GuestCPU
	otherQEMU := guest.QEMU != "" && guest.QEMU != here.GuestCPU.QEMU
	switch why := otherSoftware(here, there); {
	case guest.QEMUReplaced || otherQEMU:
		return "it has no fixed CPU model, and QEMU on host " + here.Name + " was upgraded after its start"
	case why != "":
		return needs + why
	case there.Platform != here.Platform || otherOffer:
		return needs + "host " + there.Name + " has another CPU or QEMU"
	}
	return ""
}

// otherSoftware names the systems or revisions of two hosts, if they are known to differ.
func otherSoftware(here, there *model.Host) string {
	otherSystem := there.System != here.System && there.System != "" && here.System != ""
	if otherSystem && there.Platform != here.Platform {
		return fmt.Sprintf("host %s runs %s, and %s runs %s", here.Name, here.System, there.Name, there.System)
	}
	if otherRevision(there, here) {
		return fmt.Sprintf("host %s has %s, and %s has %s", here.Name, here.Revision, there.Name, there.Revision)
	}
	return ""
}

// LacksKVM reports whether a host emulates although nobody has asked for that, while other hosts have KVM.
// It takes no nodes, which would cost the same there and be many times slower.
func (r reader) LacksKVM(h *model.Host) bool {
	if h.NoKVM == "" || !h.CarriesNodes() {
		return false
	}
	for other := range scan[model.Host](r, tabHosts, "id", "") {
		if other.Accel == "kvm" && other.CarriesNodes() && other.Status != model.HostForgotten {
			return true
		}
	}
	return false
}

// alike reports whether all hosts that a node may move to can go on from its memory. Paravirtual ones count only where
// there is no other.
func (r reader) alike(n *model.Node) bool {
	here, err := r.host(n.Host)
	if err != nil || here.Platform == "" {
		return false
	}
	full, paravirtual := false, false
	for h := range r.others(n) {
		if h.Paravirtual() {
			paravirtual = true
		} else if full = true; h.Platform != here.Platform || otherRevision(h, here) {
			return false
		}
	}
	return full || !paravirtual
}

// otherRevision reports whether two hosts are known to differ below their nodes.
func otherRevision(a, b *model.Host) bool {
	return a.Revision != "" && b.Revision != "" && a.Revision != b.Revision
}
