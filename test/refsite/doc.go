// Package refsite describes the reference site: servers of the size that computing centres buy, and the work that
// runs on them.
//
// Tests with guests have nodes of one core and 512 MiB, so they cannot show a default, a timeout or an estimate that
// fits only those. Tests derive such values for this site, and give them to the real programs: libvirt validates the
// domains, and slurmctld schedules the jobs. Only tests import this package. It imports nothing of vcn, so that the
// tests of each package can.
package refsite
