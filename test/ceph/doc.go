// Package ceph starts a Ceph for tests: one monitor and three OSDs on sparse files, as plain processes. It needs
// root, and Debian's ceph-mon, ceph-mgr and ceph-osd. It is usable after some ten seconds.
package ceph
