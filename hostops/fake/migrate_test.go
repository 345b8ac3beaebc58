package fake

import (
	"io"
	"testing"

	"vcn/hostops"
)

func TestGuestMigratesOnlyIfItsStoreAcceptsAFlush(t *testing.T) {
	for _, storeIsOff := range []bool{false, true} {
		f := NewFabric()
		h := newHost(t, Config{Name: "compute", Fabric: f})
		s, disk := spec("node", 1), storage(t, f)(t, "v-1", "0123456789abcdef")
		s.Disk.ISCSI = &disk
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
