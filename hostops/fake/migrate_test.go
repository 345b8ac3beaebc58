package fake

import (
	"io"
	"testing"

	"vcn/hostops"
)

// A guest whose disk is attached to its host keeps running while the store is off, so only the flush stops its migration.
func TestGuestMigratesOnlyIfItsStoreAcceptsAFlush(t *testing.T) {
	for _, storeIsOff := range []bool{false, true} {
		f := NewFabric()
		h := newHost(t, Config{Name: "compute", Fabric: f})
		s, disk := spec("node", 1), storage(t, f)(t, "v-1", "0123456789abcdef")
		s.Disk.Path = h.devicePath(disk.IQN)
		if _, err := h.Initiators().Attach(t.Context(), disk); err != nil {
			t.Fatal(err)
		}
		if err := h.Domains().Ensure(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		if storeIsOff {
			for _, store := range f.behind(disk.Portal) {
				if store != h {
					store.Reboot()
				}
			}
		}
		_, err := h.Domains().Send(t.Context(), s.Reservation, s.Node, hostops.Outgoing{Memory: io.Discard})
		if failed := err != nil; failed != storeIsOff {
			t.Errorf("the store is off: %t, and the migration returns %v", storeIsOff, err)
		}
	}
}
