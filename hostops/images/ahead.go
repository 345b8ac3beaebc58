package images

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"syscall"
)

// aheadSpareBytes is the free space that a build ahead needs beyond a quarter of the file system. The largest built-in
// image takes less than that while it is built, so the quarter stays free.
const aheadSpareBytes = 12 << 30

// checkRoomAhead returns an error unless the file systems of all directories have plenty of free space.
func checkRoomAhead(dirs ...string) error {
	for _, dir := range dirs {
		var fs syscall.Statfs_t
		if err := syscall.Statfs(dir, &fs); err != nil {
			return fmt.Errorf("read the free space of %s: %w", dir, err)
		}
		free, used := int64(fs.Bavail)*fs.Bsize, int64(fs.Blocks-fs.Bfree)*fs.Bsize
		if needed := (used+free)/4 + aheadSpareBytes; free < needed {
			return fmt.Errorf("not built ahead: %s has %d GiB free, and needs %d GiB for that; the first booking builds the image", dir, free>>30, needed>>30+1)
		}
	}
	return nil
}

// lowerSessionScript lowers the priority of a step's own session. Without control groups for processors, the kernel
// shares them among sessions first.
const lowerSessionScript = "{ echo 19 >/proc/self/autogroup; } 2>/dev/null\n"

type lowPriorityKey struct{}

// withLowPriority returns a context in which steps and apt get the lowest priority for processors and disks.
func withLowPriority(ctx context.Context) context.Context {
	return context.WithValue(ctx, lowPriorityKey{}, true)
}

func hasLowPriority(ctx context.Context) bool { return ctx.Value(lowPriorityKey{}) != nil }

// command returns the command for a program of a build, with the priority of its context.
func command(ctx context.Context, argv ...string) *exec.Cmd {
	if hasLowPriority(ctx) {
		argv = slices.Concat([]string{"nice", "-n", "19", "ionice", "--ignore", "--class", "idle"}, argv)
	}
	return exec.CommandContext(ctx, argv[0], argv[1:]...)
}
