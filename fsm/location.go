package fsm

import (
	"iter"

	"vcn/api"
)

// Location says where a disk is, or is promised to be. Equal locations compare equal, and the zero
// value is that of a disk without a place.
//
// Only this file asks Node.Storage, Seat.Storage and Disk.Host; a test in test/structure checks that.
// A disk is on one storage host, which may be a shared store. Callers ask Placed, On or Hosts, and use
// Server only where one host speaks for the disk.
type Location struct{ host string }

// Location returns where the node's own disk is.
func (n *Node) Location() Location { return Location{n.Storage} }

// Location returns where the seat has its node's disk.
func (s Seat) Location() Location { return Location{s.Storage} }

// Location returns where the disk is.
func (d *Disk) Location() Location { return Location{d.Host} }

// Placed reports whether a place was chosen. A waitlisted node's disk has none, nor has a lost one.
func (l Location) Placed() bool { return l.host != "" }

// On reports whether a host keeps the disk.
func (l Location) On(host string) bool { return l.Placed() && l.host == host }

// Hosts yields each host that keeps the disk. Its size is booked on all of them.
func (l Location) Hosts() iter.Seq[string] {
	return func(yield func(string) bool) {
		if l.Placed() {
			yield(l.host)
		}
	}
}

// Server returns the host that serves the disk to its node, and reports on it. It is empty if no host does.
func (l Location) Server() string { return l.host }

// Seat is the hosts of one node and of its volume.
type Seat struct{ Host, Storage string }

// Hosts yields the seat's hosts: the node's, if it has one, and then the disk's. One may come twice.
func (s Seat) Hosts() iter.Seq[string] {
	return func(yield func(string) bool) {
		if s.Host == "" || yield(s.Host) {
			s.Location().Hosts()(yield)
		}
	}
}

// Seat returns where the node and its disk are.
func (n *Node) Seat() Seat { return Seat{n.Host, n.Storage} }

// Sit gives the node a seat. The zero Seat takes its seat away.
func (n *Node) Sit(s Seat) { n.Host, n.Storage = s.Host, s.Storage }

// locate puts the disk at a location.
func (d *Disk) locate(l Location) { d.Host = l.host }

// checkLocation returns an error if no new disk can be made at a location.
func (t *tx) checkLocation(l Location) error { return t.checkHost(l.host, api.ClassStorage) }

// checkDiskOf returns an error if a node's new disk cannot be where its seat has it.
func (t *tx) checkDiskOf(n *Node, s Seat) error {
	switch {
	case !n.LocalDisk:
		return t.checkLocation(s.Location())
	case s.Storage != s.Host:
		return invalid("a local disk on host %q, and its node on %q", s.Storage, s.Host)
	}
	return nil
}

// locationName names a location in messages.
func (r reader) locationName(l Location) string { return r.hostName(l.host) }

// locationGone reports whether the disks at a location are lost, because their host was forgotten.
func (r reader) locationGone(l Location) bool { return r.forgotten(l.host) }

// Outage returns the host that is not alive and so keeps the disks at a location from being used.
func (v *View) Outage(l Location) (*Host, bool) { return v.outage(l) }

func (r reader) outage(l Location) (*Host, bool) {
	h, err := r.host(l.host)
	return h, err == nil && h.Status != HostAlive
}

// diskByHost is the key by which a host finds its disks.
func diskByHost(d *Disk) string { return key(d.Host, d.ID) }
