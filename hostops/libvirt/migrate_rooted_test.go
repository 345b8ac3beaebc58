//go:build rooted

package libvirt

import (
	"os"
	"path/filepath"
	"testing"

	"vcn/hostops"
	"vcn/hostops/qcow2"
)

// The target serves an overlay to the old host until the switch. If the new QEMU repaired the file before, and the migration
// were given up, the file would count as clean while the target goes on adding clusters.
func TestMachineThatArrivesLeavesItsOverlayAloneUntilItGoesOn(t *testing.T) {
	const sizeBytes = 1 << 20
	old, store := newTestHost(t), newTestHost(t)
	from, to := old.driver(t), store.driver(t)
	s := old.specs(t, from)("traveller", 1)
	s.Disk.Path = old.file(t, sizeBytes)
	succeeds(t, from.Ensure(t.Context(), s))

	path := filepath.Join(store.dir, "root.qcow2")
	s.Disk = hostops.Disk{Path: path, Base: qcow2.BaseOf(path)}
	succeeds(t, os.WriteFile(s.Disk.Base, make([]byte, sizeBytes), 0o644))
	run(t, "qemu-img", "create", "-f", "qcow2", "-b", s.Disk.Base, "-F", "raw", path)
	served, err := qcow2.Open(path)
	succeeds(t, err)
	_, err = served.WriteAt([]byte("written over iSCSI"), 4096)
	succeeds(t, err, served.Close())
	header := func() string { return run(t, "od", "-N", "104", path) }
	dirty := header()

	succeeds(t, sendMachine(t, from, to, &s))
	if header() != dirty {
		t.Error("the paused copy has written to the overlay")
	}
	succeeds(t, to.Resume(t.Context(), s.Reservation, s.Node))
	if header() == dirty {
		t.Error("the machine goes on, and has not repaired the overlay's reference counts")
	}
}
