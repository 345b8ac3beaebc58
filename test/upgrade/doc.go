// Package upgrade tests that hosts are upgraded one after the other while people go on
// working. It has a testbed of its own with three real vcnd, and needs root.
//
//	a release ──vcnctl upgrade──▶ this program ──vcnctl upgrade──▶ another build of it
//	     │ one host at a time          │ a host is killed on the way
//	     ├── somebody reserves and releases all the time ──┤
//	     └── a job of a cluster that the release made goes on ──▶ release
//
// Before that, two hosts are upgraded and go back, while the consoles of the cluster are used through each host.
//
// The release is the last one, or that of the flag -from. It is built from the repository's
// history. A clone without history builds this program instead, so that it reads that release's
// log only; the test's log says which of the two it was.
package upgrade
