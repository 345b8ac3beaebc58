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

// startCause returns the end of a sentence about a node that is not ready: what has happened to its host. It is empty if
// nothing has.
func (t *tx) startCause(n *model.Node) string {
	h, err := t.host(n.Host)
	if err != nil {
		return ""
	}
	recent, failover := n.Since.Add(-causeLasts), n.Rehosted[0]
	switch {
	case h.Restarted.After(recent) && h.Restarted.After(failover):
		return " after a restart of its host " + h.Name
	case failover.After(recent) && t.has(startCauses):
		return " on host " + h.Name + ", after the loss of its former host"
	}
	return ""
}
