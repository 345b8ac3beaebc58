package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostShutdownNote records that a host has begun to reboot or to power off. It changes nothing but the events:
// the host gets one, and so does each running cluster with a node or a disk there.
type HostShutdownNote struct {
	Host string
}

var _ = register[HostShutdownNote](TypeHostShutdownNote)

func (c HostShutdownNote) apply(t *tx) error {
	h, err := t.host(c.Host)
	if err != nil {
		return err
	}
	t.emit("", h.ID, event.HostShuttingDown{Host: h.Name})
	if t.inShutdown() { // owners know that, and no node will move
		return nil
	}
	if h.RebootState() == api.RebootRebooting && h.Reboot.Announces { // owners were told, too
		return nil
	}
	for _, r := range t.clustersUsing(h.ID) {
		if r.Running() && t.hasNodeOrDiskOn(r, h.ID) {
			t.emit(r.ID, h.ID, event.HostOfClusterShuttingDown{Cluster: r.Name, Host: h.Name})
		}
	}
	return nil
}

// hasNodeOrDiskOn reports whether a host has a node of a reservation, or one of the disks that its nodes use.
func (t *tx) hasNodeOrDiskOn(r *model.Reservation, host string) bool {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Host == host || n.Location().On(host) {
			return true
		}
	}
	for _, m := range r.Mounts() {
		if d, ok := t.dataVolume(r.Project, m.Name); ok && d.Location().On(host) {
			return true
		}
	}
	return false
}
