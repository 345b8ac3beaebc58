//go:build rooted

package treecopy

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"testing"

	"vcn/test/crashfs"
)

func TestACopyIsRightAfterItsTargetHasCrashed(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		disk, random := crashfs.New(t), rand.New(rand.NewPCG(1, 2))
		r.to = disk.Dir + "/home"
		for i := range 8 {
			r.write(fmt.Sprint("deep/small", i), mib/4, byte(i))
		}
		r.write("large", 10*mib, 9)
		for round := 0; round < 20 && !t.Failed(); round++ {
			must(t, os.RemoveAll(r.to), os.Mkdir(r.to, 0o755))
			r.atBreak = disk.CrashDuringWriteback
			if _, _, err := r.run(mib + random.Int64N(10*mib)); err == nil {
				t.Fatal("a copy succeeds although its target has crashed")
			}
			disk.Reboot()
			r.wantOnlyWholeFiles()

			r.atBreak = disk.Crash // as soon as the copy has succeeded
			if _, report, err := r.run(math.MaxInt64); err != nil || report.Skipped > 0 {
				t.Fatal(err, report)
			}
			disk.Reboot()
			if tree(t, r.to+"/copy") != tree(t, r.from+"/data") {
				t.Errorf("round %d: the copy differs from its source", round)
			}
		}
	})
}
