package fsm

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// checkLocation returns an error if no new disk can be made at a location.
func (t *tx) checkLocation(l model.Location) error { return t.checkHost(l.Server(), api.ClassStorage) }

// checkDiskOf returns an error if a node's new disk cannot be where its seat has it, from a time on.
func (t *tx) checkDiskOf(n *model.Node, s model.Seat, from time.Time) error {
	switch {
	case !n.LocalDisk:
		return t.checkHostFrom(s.Location().Server(), api.ClassStorage, from)
	case s.Location().Server() != s.Host:
		return invalid("a local disk on host %q, and its node on %q", s.Location().Server(), s.Host)
	}
	return nil
}

// locationName names a location in messages.
func (r reader) locationName(l model.Location) string { return r.hostName(l.Server()) }

// locationGone reports whether the disks at a location are lost, because their host was forgotten.
func (r reader) locationGone(l model.Location) bool { return r.forgotten(l.Server()) }

// Outage returns the host that is not alive and so keeps the disks at a location from being used.
func (r reader) Outage(l model.Location) (*model.Host, bool) {
	h, err := r.host(l.Server())
	return h, err == nil && h.Status != model.HostAlive
}

// diskByHost is the key by which a host finds its disks.
func diskByHost(d *model.Disk) string { return key(d.Location().Server(), d.ID) }
