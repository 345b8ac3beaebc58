package model

import (
	"cmp"
	"time"

	"vcn/api"
)

// Before log format 9 a host has one cordon, which all owners share, and which also says that a silent host is off.
// The raise to that format splits it.

// CordonCause says whose a single cordon is. It is zero for one from before log format 7.
type CordonCause struct {
	Operator    bool   `json:",omitzero"`
	Maintenance string `json:",omitempty"` // id of the maintenance for which the leader has set it
}

// unknownMaintenance is the ID of a single cordon whose maintenance is no longer planned.
const unknownMaintenance = "unknown"

func (h *Host) hasSingleCordon() bool { return h.Cordoned != "" && len(h.Cordons) == 0 }

func (h *Host) singleCordon() Cordon {
	c := Cordon{Owner: api.CordonByOperator, Reason: h.Cordoned, By: h.CordonedBy, Since: h.CordonedAt, Drains: !h.Drained.IsZero(), Rate: h.DrainRate}
	switch id, leaders := h.singleCordonsMaintenance(); {
	case !leaders:
	case h.Reboot != nil && h.Reboot.ID == id:
		c.Owner, c.ID = api.CordonByReboot, id
	default:
		c.Owner, c.ID = api.CordonByMaintenance, cmp.Or(id, unknownMaintenance)
	}
	return c
}

// singleCordonsMaintenance reports whether the leader has set the single cordon for a maintenance. id may be empty if
// that is no longer planned.
func (h *Host) singleCordonsMaintenance() (id string, ok bool) {
	if c := h.CordonCause; c != (CordonCause{}) {
		return c.Maintenance, !c.Operator
	}
	end, ok := endInCordonReason(h.Cordoned)
	if !ok {
		return "", false
	}
	for _, m := range h.Maintenance {
		if m.End.Unix() == end.Unix() {
			return m.ID, true
		}
	}
	return "", true
}

// SplitSingleCordon turns a single cordon into a cordon for each of its owners. It reports whether there was one.
func (h *Host) SplitSingleCordon() bool {
	if !h.hasSingleCordon() {
		return false
	}
	single := h.singleCordon()
	all := []Cordon{single}
	if h.RebootState().UnderWay() && single.ID != h.Reboot.ID {
		all[0].Drains = single.Drains && h.Reboot.KeepsDrain
		all = append(all, Cordon{Owner: api.CordonByReboot, ID: h.Reboot.ID, Reason: RebootReason, By: h.Reboot.By,
			Since: h.Reboot.Since, Drains: single.Drains})
	}
	if h.Reboot != nil {
		h.Reboot = new(*h.Reboot)
		h.Reboot.KeepsDrain = false
	}
	h.SaidOff = h.Status != HostAlive && single.Owner == api.CordonByOperator && single.Since.After(h.StatusSince)
	h.CordonCause, h.Drained, h.DrainRate = CordonCause{}, time.Time{}, 0
	h.storeCordons(all)
	return true
}
