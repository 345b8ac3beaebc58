package fsm

import (
	"time"

	"vcn/fsm/model"
)

// causeLasts is how long after an incident of its host a step of a node is put down to that.
const causeLasts = 10 * time.Minute

// restartTime returns Host.Restarted of a host that registers again.
func (t *tx) restartTime(old, h *model.Host) time.Time {
	hasRestarted := old.Boot.ID != "" && h.Boot.ID != "" && old.Boot.ID != h.Boot.ID
	if hasRestarted && t.has(startCauses) {
		return t.now
	}
	return old.Restarted
}

// startCause returns the end of a sentence about a node that starts: what has happened to its host since its cluster
// began. It is empty if nothing has.
func (t *tx) startCause(r *model.Reservation, n *model.Node) string {
	h, err := t.host(n.Host)
	if err != nil || n.State == model.NodeDraining || n.State == model.NodeStopping {
		return ""
	}
	recent, failover := later(n.Since.Add(-causeLasts), r.Provision), n.Rehosted[0]
	switch {
	case h.Restarted.After(recent) && h.Restarted.After(failover):
		return " after a restart of its host " + h.Name
	case failover.After(recent) && t.has(startCauses):
		return " on host " + h.Name + ", after the loss of its former host"
	}
	return ""
}
