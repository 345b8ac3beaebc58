package model

import "iter"

// Location says where a disk is, or is promised to be. Equal locations compare equal, and the zero
// value is that of a disk without a place.
//
// Only this file asks Node.Storage, Seat.Storage and Disk.Host; a test in test/structure checks that.
// A disk is on one storage host, which may be a shared store. Callers ask Placed, On or Hosts, and use
// Server only where one host speaks for the disk.
type Location struct{ host string }

// LocationOn returns the location of the disks that a host keeps.
func LocationOn(host string) Location { return Location{host} }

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

// Locate puts the disk at a location.
func (d *Disk) Locate(l Location) { d.Host = l.host }
