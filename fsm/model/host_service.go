package model

import (
	"slices"
	"time"

	"vcn/api"
)

// A host is out of service while it has a cordon. The operator, each maintenance and each reboot have their own, and add
// and remove only that. This file alone writes the cordons; other code asks its questions. States before log format 9 have
// one cordon for all owners: see host_single_cordon.go.

// Cordon is one owner's reason to keep new work away from a host.
type Cordon struct {
	Owner api.CordonOwner
	// ID is that of the maintenance or reboot. The operator's cordon has OperatorsCordon.
	ID         string `json:",omitempty"`
	Reason, By string
	Since      time.Time
	// Drains says that the owner also wants the host empty. Rate is the Transfer.Rate of the disks that leave for it.
	Drains bool  `json:",omitzero"`
	Rate   int64 `json:",omitzero"`
}

// OperatorsCordon is the ID of the operator's cordon.
const OperatorsCordon = ""

// AllCordons returns the host's cordons, the operator's first. The caller must not change them.
func (h *Host) AllCordons() []Cordon {
	if h.hasSingleCordon() {
		return []Cordon{h.singleCordon()}
	}
	return h.Cordons
}

// CordonOf returns the cordon with an ID.
func (h *Host) CordonOf(id string) (Cordon, bool) {
	return h.firstCordon(func(c Cordon) bool { return c.ID == id })
}

func (h *Host) firstCordon(meets func(Cordon) bool) (Cordon, bool) {
	all := h.AllCordons()
	if i := slices.IndexFunc(all, meets); i >= 0 {
		return all[i], true
	}
	return Cordon{}, false
}

// IsCordoned reports whether anybody keeps new work away from the host.
func (h *Host) IsCordoned() bool { return h.Cordoned != "" }

// WhyCordoned returns the reason of the host's first cordon, or "".
func (h *Host) WhyCordoned() string { return h.Cordoned }

// TakesNewWork reports whether a node or a disk may come to the host now.
func (h *Host) TakesNewWork() bool { return h.Status == HostAlive && !h.IsCordoned() }

// MustBeEmpty reports whether nodes and disks have to leave the host.
func (h *Host) MustBeEmpty() bool {
	return !h.Drained.IsZero() || slices.ContainsFunc(h.Cordons, func(c Cordon) bool { return c.Drains })
}

// Drain returns the first cordon that drains the host. It is zero if none does.
func (h *Host) Drain() Cordon {
	first, _ := h.firstCordon(func(c Cordon) bool { return c.Drains })
	return first
}

// DrainsOnlyForReboot reports whether nobody but its reboot wants the host empty. Disks that are not in use may then stay.
func (h *Host) DrainsOnlyForReboot() bool {
	if !h.RebootState().UnderWay() || h.Reboot.KeepsDrain {
		return false
	}
	return !slices.ContainsFunc(h.Cordons, func(c Cordon) bool { return c.Drains && c.Owner != api.CordonByReboot })
}

// MayRestart reports whether the host's drain may power a node off. That of a reboot needs an announcement.
func (h *Host) MayRestart(node NodeName) bool {
	return !h.DrainsOnlyForReboot() || h.Reboot.MayStop(node)
}

// LeavesAlone reports whether the host's drain does not try to move a node.
func (h *Host) LeavesAlone(node NodeName) bool { return slices.Contains(h.Staying, node) }

// SetStaying sets the nodes that the present drain leaves alone.
func (h *Host) SetStaying(nodes []NodeName) { h.Staying = nodes }

// The results of PlannedAbsence.
const (
	AbsentForReboot      = "its reboot"
	AbsentForMaintenance = "maintenance"
)

// PlannedAbsence names the reboot or the maintenance for which a silent host has gone off. It is empty if there is none.
func (h *Host) PlannedAbsence() string {
	if h.Status == HostAlive || h.Status == HostForgotten {
		return ""
	}
	// A host registers its new boot a moment before it counts as alive.
	if state := h.RebootState(); state == api.RebootRebooting || state == api.RebootChecking && h.StatusSince.Before(h.Reboot.Since) {
		return AbsentForReboot
	}
	for _, m := range h.Maintenance {
		if c, has := h.CordonOf(m.ID); has && c.Owner == api.CordonByMaintenance && !h.StatusSince.Before(m.Start) {
			return AbsentForMaintenance
		}
	}
	return ""
}

// KnownOff reports whether an operator has said that the host is switched off, and it has not been heard since.
func (h *Host) KnownOff() bool {
	if h.Status == HostAlive {
		return false
	}
	return h.Status == HostForgotten || h.SaidOff || h.hasSingleCordon()
}

// ExpectedAway reports whether it is no surprise if the host does not answer.
func (h *Host) ExpectedAway() bool { return h.KnownOff() || h.MustBeEmpty() }

// BackAt returns when the last of the host's cordons is planned to end. It returns false if one of them has no such
// time, and for a host without cordons.
func (h *Host) BackAt() (back time.Time, planned bool) {
	for _, c := range h.AllCordons() {
		i := slices.IndexFunc(h.Maintenance, func(m Maintenance) bool { return m.ID == c.ID && (m.Reboot || m.SparesLater) })
		if i < 0 {
			return time.Time{}, false
		}
		back = Latest(back, h.Maintenance[i].End)
	}
	return back, h.IsCordoned()
}

// BackInTimeFor reports whether the host is cordoned only for maintenances and reboots that end before a booking needs it.
func (h *Host) BackInTimeFor(r *Reservation) bool {
	back, planned := h.BackAt()
	return planned && h.Meeting(r) == nil && !r.Provision.Before(back)
}

// SetCordon adds a cordon, or replaces that with its ID and keeps its time.
func (h *Host) SetCordon(c Cordon) {
	h.SplitSingleCordon()
	all := slices.Clone(h.Cordons)
	switch i := slices.IndexFunc(all, func(old Cordon) bool { return old.ID == c.ID }); {
	case i >= 0:
		c.Since = all[i].Since
		all[i] = c
	case c.ID == OperatorsCordon:
		all = slices.Insert(all, 0, c)
	default:
		all = append(all, c)
	}
	h.storeCordons(all)
}

func (h *Host) storeCordons(all []Cordon) {
	h.Cordons, h.Cordoned, h.CordonedBy, h.CordonedAt = nil, "", "", time.Time{}
	if len(all) > 0 {
		h.Cordons, h.Cordoned, h.CordonedBy, h.CordonedAt = all, all[0].Reason, all[0].By, all[0].Since
	}
	if !h.MustBeEmpty() {
		h.Staying = nil
	}
}

// LiftCordon removes the cordon with an ID. With their own cordon operators take back that the host is off.
func (h *Host) LiftCordon(id string) {
	h.SplitSingleCordon()
	h.storeCordons(slices.DeleteFunc(slices.Clone(h.Cordons), func(c Cordon) bool { return c.ID == id }))
	if id == OperatorsCordon {
		h.SaidOff = false
	}
}

// NoteSaidOff records an operator's word that the host is switched off. It means nothing while the host answers.
func (h *Host) NoteSaidOff() { h.SaidOff = h.Status != HostAlive }

// SetStatus records whether the host answers. One that does is not off.
func (h *Host) SetStatus(status string, now time.Time) {
	h.Status, h.StatusSince = status, now
	if status == HostAlive {
		h.SaidOff = false
	}
}

// KeepCordonsOf gives a host's new record the cordons of its old one. What a host says about them does not count.
func (h *Host) KeepCordonsOf(old *Host) {
	h.Cordons, h.SaidOff, h.Staying = old.Cordons, old.SaidOff, old.Staying
	h.Cordoned, h.CordonedBy, h.CordonedAt, h.CordonCause = old.Cordoned, old.CordonedBy, old.CordonedAt, old.CordonCause
	h.Drained, h.DrainRate = old.Drained, old.DrainRate
}
