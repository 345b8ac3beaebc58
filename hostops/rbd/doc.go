// Package rbd keeps volumes in a pool of Ceph. It runs the programs ceph, rbd and rados, and QEMU does the I/O.
//
//	Client   each host     the pool, and the programs that reach it
//	Access   each host     how its hypervisors open a volume, and whether a bar holds them; it needs no key of its own
//	Store    the leader    hostops.Volumes, Targets and Bars
//
// A volume is the image vcn.v.ID, and an image of nodes is vcn.i.DIGEST. To publish a volume is to make a key for
// each generation that may use it, which opens nothing else. To take it away needs more, because Ceph does not end
// the sessions of a key that is deleted:
//
//	a living host    strip the key ─▶ blocklist the clients that watch or lock the image ─▶ delete the key
//	a lost host      blocklist its address first, without an end (Bar)
//
// A backup reads a clone through qemu-nbd. The clone's snapshot stays as a baseline, from which Ceph lists the changes
// for the next backup.
//
// Only one Store changes the pool at a time, so it remembers what is there. Decisions: docs/design/storage.md.
package rbd
