// Package upgrade tests that a site is upgraded while a job goes on. It has a testbed of its own with three real
// vcnd, and needs root.
//
//	a release ──vcnctl upgrade──▶ this program ──vcnctl upgrade──▶ another build of it
//	     └── a job of a cluster that the release made goes on ──▶ release
//
// The release is the previous one, or that of the flag -from. Hosts of the previous release are restarted one at a time,
// one of them is killed on the way, and somebody reserves and releases all the time. Before that, two hosts are upgraded
// and go back, while the consoles of the cluster are used through each host. Hosts of an older release restart together.
//
// The release is built from the repository's history. A clone without history can only stand in for the previous
// release, with this program limited to its log format. The test's log says which of the two it was.
package upgrade
