// Package ceph starts a Ceph for tests. It needs root, and Debian's ceph-mon, ceph-mgr and ceph-osd.
//
// A [Cluster] is one monitor and three OSDs on sparse files, as plain processes. It is usable after some ten seconds.
// A [Server] runs the commands of the tutorial in the namespace of a testbed's host.
package ceph
