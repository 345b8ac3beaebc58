package main

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// slice is how long a thread may run while others wait. Linux before 6.12 ignores it.
const slice = 10 * time.Millisecond

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: batch COMMAND [ARGUMENT...]")
		os.Exit(2)
	}
	fmt.Fprintln(os.Stderr, "batch:", run(os.Args[1:]))
	os.Exit(1)
}

// run returns only with an error.
func run(args []string) error {
	path, err := exec.LookPath(args[0])
	if err != nil {
		return err
	}
	runtime.LockOSThread() // the class belongs to a thread, and this one becomes the command
	attr, err := unix.SchedGetAttr(0, 0)
	if err == nil {
		attr.Policy, attr.Priority, attr.Runtime = unix.SCHED_BATCH, 0, uint64(slice)
		err = unix.SchedSetAttr(0, attr, 0)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "batch: going on in the usual class:", err)
	}
	return fmt.Errorf("run %s: %w", path, unix.Exec(path, args, os.Environ()))
}
