//go:build rooted && scenarios

package libvirt

import (
	"slices"
	"testing"
)

func TestMachineThatMigratesGetsANUMANodeOfItsNewHost(t *testing.T) {
	old, next := newTestHost(t), newTestHost(t)
	from, to := withTwoCells(t, old.driver(t)), withTwoCells(t, next.driver(t))
	s, resident := old.specs(t, from)("traveller", 1), next.specs(t, to)("resident", 1)
	succeeds(t, from.Ensure(t.Context(), s), to.Ensure(t.Context(), resident))
	before := threadsOfProcessor(t, old, s)
	succeeds(t, sendMachine(t, from, to, &s))
	after, qemu := threadsOfProcessor(t, next, s), threadsOfProcess(t, next, s)
	if !slices.Equal(slices.Concat(before, after, qemu), []int{0, 1, 1}) {
		t.Errorf("it had the threads %v, and has %v; its QEMU has %v", before, after, qemu)
	}

	// The new host must count it where it is now.
	succeeds(t, to.Remove(t.Context(), resident.Reservation, resident.Node), to.Ensure(t.Context(), resident))
	if got := threadsOfProcessor(t, next, resident); !slices.Equal(got, []int{0}) {
		t.Errorf("a later machine has the threads %v", got)
	}
}
