package dev

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"vcn/internal/qemupath"
)

const stopMax = 2 * time.Minute

// errRuns says that another process has the directory.
var errRuns = errors.New("vcnd dev runs already")

// Run is "vcnd dev": it makes a host that offers everything, runs it until ctx ends, and removes it
// with all its clusters. After a failure its log stays.
func Run(ctx context.Context, o Options) (err error) {
	h, err := newHost(o)
	if err != nil {
		return err
	}
	if err := h.checkDirectory(); err != nil {
		return err
	}
	conn, err := net.Dial("unix", h.c.Libvirt.Socket)
	if err != nil {
		return fmt.Errorf("libvirtd does not answer: %w. Start it with \"systemctl start libvirtd\", or without systemd with \"virtlogd -d && libvirtd -d\"", err)
	}
	conn.Close()
	dir, pid, err := lock(o.Dir)
	if errors.Is(err, errRuns) {
		return fmt.Errorf("%w, as process %d: \"vcnd dev --stop\" ends it", err, pid)
	} else if err != nil {
		return err
	}
	defer dir.Close()
	links, err := lockLinks()
	if err != nil {
		return err
	}
	defer links.Close()
	if err := h.remove(ctx); err != nil { // a killed one may have left something
		return fmt.Errorf("remove what an earlier vcnd dev left: %w", err)
	}
	defer func() {
		fmt.Fprintln(o.Out, "\nRemoving this host and its clusters ...")
		rctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopMax)
		defer cancel()
		if ctx.Err() != nil {
			err = nil // it was asked to end
		}
		err = errors.Join(err, h.remove(rctx))
		if err == nil {
			err = h.removeDirectory()
		}
	}()
	if err := h.make(ctx); err != nil {
		return err
	}
	return h.run(ctx)
}

// Stop ends a running "vcnd dev", or removes what a killed one has left.
func Stop(ctx context.Context, o Options) error {
	if _, err := os.Stat(o.Dir); err != nil {
		fmt.Fprintln(o.Out, "No vcnd dev runs.")
		return nil
	}
	h, err := newHost(o)
	if err != nil {
		return err
	}
	if err := h.checkDirectory(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, stopMax)
	defer cancel()
	dir, pid, err := lock(o.Dir)
	for asked := 0; errors.Is(err, errRuns) && ctx.Err() == nil; dir, pid, err = lock(o.Dir) {
		if pid != asked && pid > 1 {
			if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
				return fmt.Errorf("stop process %d: %w", pid, err)
			}
			asked = pid
		}
		time.Sleep(pollEvery)
	}
	if err != nil {
		return err
	}
	defer dir.Close()
	links, err := lockLinks()
	if err != nil {
		return err
	}
	defer links.Close()
	if err := h.remove(ctx); err != nil {
		return err
	}
	fmt.Fprintln(o.Out, "Nothing of vcnd dev is left.")
	return h.removeDirectory()
}

// lockLinks keeps a vcnd dev with another directory from removing the links of this one, which have the
// same names. The lock is an abstract socket: like the links it belongs to the network namespace, and it
// ends with the process.
func lockLinks() (net.Listener, error) {
	l, err := net.Listen("unix", "@"+lanBridge)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("%w, with another --dir: end that one first", errRuns)
	}
	if err != nil {
		return nil, fmt.Errorf("lock the links of vcnd dev: %w", err)
	}
	return l, nil
}

// lock makes the directory if it is missing and locks it. If another process has it, the error is
// errRuns, with the number of that process once it is known.
func lock(path string) (dir *os.File, pid int, err error) {
	if err := qemupath.Mkdir(path); err != nil {
		return nil, 0, err
	}
	if dir, err = os.Open(path); err != nil {
		return nil, 0, fmt.Errorf("lock %s: %w", path, err)
	}
	pidPath := filepath.Join(path, pidFile)
	if err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		err = errRuns
		if b, rerr := os.ReadFile(pidPath); rerr == nil {
			pid, _ = strconv.Atoi(strings.TrimSpace(string(b)))
		}
	}
	if err == nil {
		err = os.WriteFile(pidPath, []byte(strconv.Itoa(os.Getpid())), 0o600)
	}
	if errors.Is(err, os.ErrNotExist) { // whoever had it has just removed it
		dir.Close()
		return lock(path)
	}
	if err != nil {
		return nil, pid, errors.Join(err, dir.Close())
	}
	return dir, os.Getpid(), nil
}
