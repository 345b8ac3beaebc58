package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"vcn/internal/qemupath"
)

// DevOptions describe a host to try vcn on.
type DevOptions struct {
	Dir     string // everything that it writes, but for Cache
	Cache   string // where images and packages stay for the next time; empty: they go with the rest
	Network string // the public network of its clusters; the machine has its first address
	Config  Config // what shall be otherwise than Dev chooses
	Out     io.Writer
}

const (
	devStartMax = time.Minute
	devStopMax  = 2 * time.Minute
	devPollEach = 200 * time.Millisecond
	devBitsMin  = 16
	devBitsMax  = 27
	// devCPUs is the least that a machine offers in a trial, where nodes may share cores: enough for the
	// cluster that vcnd dev proposes.
	devCPUs = 4
)

// errDevRuns says that another process has the directory.
var errDevRuns = errors.New("vcnd dev runs already")

// Dev is "vcnd dev": it makes a host that offers everything, runs it until ctx ends, and removes it
// with all its clusters.
func Dev(ctx context.Context, o DevOptions) (err error) {
	h, err := newDevHost(o)
	if err != nil {
		return err
	}
	dir, pid, err := lockDev(o.Dir)
	if errors.Is(err, errDevRuns) {
		return fmt.Errorf("%w, as process %d: \"vcnd dev --stop\" ends it", err, pid)
	} else if err != nil {
		return err
	}
	defer dir.Close()
	if err := h.remove(ctx); err != nil { // a killed one may have left something
		return fmt.Errorf("remove what an earlier vcnd dev left: %w", err)
	}
	defer func() {
		fmt.Fprintln(o.Out, "\nRemoving this host and its clusters ...")
		rctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), devStopMax)
		defer cancel()
		if ctx.Err() != nil {
			err = nil // it was asked to end
		}
		err = errors.Join(err, h.remove(rctx))
		if err == nil {
			err = os.RemoveAll(o.Dir)
		}
	}()
	if err := h.make(ctx); err != nil {
		return err
	}
	return h.run(ctx)
}

// StopDev ends a running "vcnd dev", or removes what a killed one has left.
func StopDev(ctx context.Context, o DevOptions) error {
	if _, err := os.Stat(o.Dir); err != nil {
		fmt.Fprintln(o.Out, "No vcnd dev runs.")
		return nil
	}
	h, err := newDevHost(o)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, devStopMax)
	defer cancel()
	dir, pid, err := lockDev(o.Dir)
	for asked := 0; errors.Is(err, errDevRuns) && ctx.Err() == nil; dir, pid, err = lockDev(o.Dir) {
		if pid != asked && pid > 1 {
			if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
				return fmt.Errorf("stop process %d: %w", pid, err)
			}
			asked = pid
		}
		time.Sleep(devPollEach)
	}
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := h.remove(ctx); err != nil {
		return err
	}
	fmt.Fprintln(o.Out, "Nothing of vcnd dev is left.")
	return os.RemoveAll(o.Dir)
}

// lockDev makes the directory if it is missing and locks it. If another process has it, the error is
// errDevRuns, with the number of that process once it is known.
func lockDev(path string) (dir *os.File, pid int, err error) {
	if err := qemupath.Mkdir(path); err != nil {
		return nil, 0, err
	}
	if dir, err = os.Open(path); err != nil {
		return nil, 0, fmt.Errorf("lock %s: %w", path, err)
	}
	pidPath := filepath.Join(path, "pid")
	if err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		err = errDevRuns
		if b, rerr := os.ReadFile(pidPath); rerr == nil {
			pid, _ = strconv.Atoi(strings.TrimSpace(string(b)))
		}
	}
	if err == nil {
		err = os.WriteFile(pidPath, []byte(strconv.Itoa(os.Getpid())), 0o600)
	}
	if errors.Is(err, os.ErrNotExist) { // whoever had it has just removed it
		dir.Close()
		return lockDev(path)
	}
	if err != nil {
		return nil, pid, errors.Join(err, dir.Close())
	}
	return dir, os.Getpid(), nil
}
