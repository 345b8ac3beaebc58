//go:build lab

package lab_test

import (
	"path/filepath"
	"sync"
	"testing"

	"vcn/test/lab"
)

// TestLabPair is all that needs a cable or a power cut. It is one sequence on two machines, because
// boots take most of the time.
func TestLabPair(t *testing.T) {
	cable, dir := lab.CableFor(t, 9000), t.TempDir()
	captures := []string{filepath.Join(dir, "a"), filepath.Join(dir, "b")}
	small, large := lab.Disk{SizeBytes: 64 << 20}, lab.Disk{SizeBytes: 2 << 30, Cache: "none"}
	a := lab.For(t, lab.Config{Name: "a", Disks: []lab.Disk{large, large}, NICs: []lab.NIC{{Cable: cable, Capture: captures[0]}}})
	b := lab.For(t, lab.Config{Name: "b", Disks: []lab.Disk{small, {SizeBytes: small.SizeBytes, Cache: "none"}, large},
		NICs: []lab.NIC{{Cable: cable, Capture: captures[1]}}})

	t.Run("cable", func(t *testing.T) { lab.CableSteps(t, cable, []*lab.Machine{a, b}, captures) })
	var both sync.WaitGroup
	both.Go(func() { t.Run("a target loses its power", func(t *testing.T) { targetLife(t, cable, a) }) })
	both.Go(func() { t.Run("machine", func(t *testing.T) { lab.MachineSteps(t, cable, b, ensureCuts()) }) })
	both.Wait()
	if t.Failed() {
		t.Fatal("the other steps need both machines")
	}
	t.Run("fence", func(t *testing.T) { fences(t, b, a) })
	lab.LastSteps(t, b, a)
}
