package model

import (
	"slices"
	"time"

	"vcn/api"
)

// KindReboot is the kind of the object by which a host reports on a RebootOrder.
const KindReboot = "reboot"

// RebootReason is the reason of a reboot's maintenance and cordon.
const RebootReason = "the host reboots"

// KindTestGuest is the kind of the object by which a host answers Assignment.TestGuest. It is ready or failed once
// the guest has run. A host that cannot make this test has no such object.
const KindTestGuest = "testguest"

// Boot is what a host says about its present boot.
type Boot struct {
	ID     string // the kernel draws a new one at each boot
	Kernel string // the release that runs
	// PendingKernel is the newest installed kernel, if that does not run.
	PendingKernel string `json:",omitempty"`
	// PendingMicrocode is the revision of microcode that was installed since the boot, if it is newer than the running one.
	PendingMicrocode string `json:",omitempty"`
	// CanReboot says that the host has a command to reboot itself.
	CanReboot bool `json:",omitempty"`
}

// HasUpdates reports whether something is installed that only a reboot brings into use.
func (b Boot) HasUpdates() bool { return b.PendingKernel != "" || b.PendingMicrocode != "" }

// RebootOrder tells a host to end one boot. It means nothing to any later boot.
type RebootOrder struct{ ID, BootID string }

// RebootTurn says when a host is to reboot.
type RebootTurn struct {
	Start, End time.Time
	// Reserved says that this is a gap between two slots, which the calendar keeps free. Other times are estimates.
	Reserved bool `json:",omitempty"`
	// Restarts says that nodes which cannot migrate are restarted, because the deadline leaves no gap.
	Restarts bool `json:",omitempty"`
}

// Overlaps reports whether two turns share an instant.
func (t RebootTurn) Overlaps(other RebootTurn) bool {
	return t.Start.Before(other.End) && other.Start.Before(t.End)
}

// RebootTimes is what a plan of reboots knows about times, beside its deadline. It is zero for one before log format 9.
type RebootTimes struct {
	NotBefore time.Time      `json:",omitzero"`
	Hours     api.DailyHours `json:",omitempty"`
	Zone      string         `json:",omitempty"` // of Hours
	// Announces says that only announced nodes restart, and Notice how long before that their owners are told.
	Announces bool          `json:",omitzero"`
	Notice    time.Duration `json:",omitzero"`
}

// NodeName names a node of any cluster.
type NodeName struct{ Reservation, Node string }

// NameOf returns the name of one of the reservation's nodes.
func (r *Reservation) NameOf(n *Node) NodeName { return NodeName{r.ID, n.Name} }

// ReservationsOf returns the IDs of the reservations of some nodes, sorted.
func ReservationsOf(nodes []NodeName) (ids []string) {
	for _, n := range nodes {
		ids = append(ids, n.Reservation)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Reboot is the part of a host in the latest plan of reboots; see fsm/host_reboot.go.
type Reboot struct {
	ID       string // also that of its maintenance
	By       string
	Deadline time.Time `json:",omitzero"`
	Disks    api.RebootDisks
	Turn     RebootTurn
	RebootTimes
	// Announced are the nodes whose owners know that they restart at Turn.
	Announced []NodeName `json:",omitempty"`

	State   api.RebootState
	Message string    `json:",omitempty"`
	Since   time.Time // of its last step
	Index   uint64    // Raft index of that step
	// KeepsDrain says that the host was drained before. It is false from log format 9 on, where each drain has its owner.
	KeepsDrain bool `json:",omitempty"`
	// BootID, Accel and Devices are what the host had when it got its order.
	BootID  string      `json:",omitempty"`
	Accel   string      `json:",omitempty"`
	Devices api.Devices `json:",omitempty"`
}

// PendingRestarts returns the announced nodes of a reboot that is not over. The reboot may be nil.
func (r *Reboot) PendingRestarts() []NodeName {
	if r == nil || !r.State.Pending() {
		return nil
	}
	return r.Announced
}

// MayStop reports whether a node may be powered off for the reboot.
func (r *Reboot) MayStop(node NodeName) bool {
	return !r.Announces || slices.Contains(r.Announced, node)
}

// HasFixedTurn reports whether other hosts have to keep clear of the reboot's turn.
func (r *Reboot) HasFixedTurn() bool { return r.Turn.Reserved || len(r.Announced) > 0 }

// RebootState returns the state of the host's reboot, or "" if the latest plan does not have the host.
func (h *Host) RebootState() api.RebootState {
	if h.Reboot == nil {
		return ""
	}
	return h.Reboot.State
}

// TestGuest returns Assignment.TestGuest.
func (h *Host) TestGuest() string {
	if h.RebootState() != api.RebootChecking {
		return ""
	}
	return h.Reboot.ID
}

// RebootOrder returns the order that the host has to follow; zero if there is none.
func (h *Host) RebootOrder() RebootOrder {
	if h.RebootState() != api.RebootRebooting {
		return RebootOrder{}
	}
	return RebootOrder{ID: h.Reboot.ID, BootID: h.Reboot.BootID}
}

// KeepsOff reports whether a node that is off to leave this host stays off if it cannot, until the host has rebooted.
func (h *Host) KeepsOff(n *Node) bool {
	restarts := h.RebootState().UnderWay() && h.Reboot.Turn.Restarts
	return restarts && n.Evict && n.Power.Off
}
