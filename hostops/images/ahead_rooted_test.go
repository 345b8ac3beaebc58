//go:build rooted

package images

import (
	"strings"
	"syscall"
	"testing"
)

func TestStepsOfABuildAheadHaveTheLowestPriority(t *testing.T) {
	out, err := step{name: "show priorities", script: "nice; ionice"}.run(withLowPriority(t.Context()))
	if string(out) != "19\nidle\n" || err != nil {
		t.Errorf("the step prints %q (%v)", out, err)
	}
}

func TestABuildAheadNeedsPlentyOfSpace(t *testing.T) {
	for size, fits := range map[string]bool{"15g": false, "17g": true} { // a tmpfs takes memory only for its files
		dir := t.TempDir()
		if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
		if err := checkRoomAhead(dir); fits != (err == nil) || !fits && !strings.Contains(err.Error(), "15 GiB free") {
			t.Errorf("in an empty file system of %s: %v", size, err)
		}
	}
}
