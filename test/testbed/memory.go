package testbed

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"

	"vcn/api"
)

const cgroupRoot = "/sys/fs/cgroup"

var memoryCgroupV1 = regexp.MustCompile(`(?m)^\d+:memory:(.*)$`)

// memoryCgroup returns the directory of the cgroup that limits a host's memory, and whether it is of version 1.
// There it is below this process's own cgroup. In version 2 only the root can have both processes and such children.
func (h *Host) memoryCgroup() (dir string, v1 bool, err error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if m := memoryCgroupV1.FindSubmatch(own); m != nil {
		return filepath.Join(cgroupRoot, "memory", string(m[1]), h.NS), true, nil
	}
	return filepath.Join(cgroupRoot, h.NS), false, err
}

// withMemoryMax returns a command that runs argv in the host's memory cgroup, without swap.
func (h *Host) withMemoryMax(argv []string) ([]string, error) {
	if h.memoryMax == 0 {
		return argv, nil
	}
	dir, v1, err := h.memoryCgroup()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	limit := strconv.FormatInt(int64(h.memoryMax), 10)
	memoryFile, swapFile := "memory.max", "memory.swap.max"
	if v1 {
		memoryFile, swapFile = "memory.limit_in_bytes", "memory.swappiness"
	}
	if err := os.WriteFile(filepath.Join(dir, memoryFile), []byte(limit), 0); err != nil {
		return nil, fmt.Errorf("limit memory: %w", err)
	}
	if err := os.WriteFile(filepath.Join(dir, swapFile), []byte("0"), 0); err != nil {
		return nil, fmt.Errorf("forbid swap: %w", err)
	}
	return append([]string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, dir}, argv...), nil
}

// removeMemoryCgroup removes the host's memory cgroup if it exists. Its processes must have ended.
func (h *Host) removeMemoryCgroup() error {
	if h.memoryMax == 0 {
		return nil
	}
	dir, _, err := h.memoryCgroup()
	if err != nil {
		return err
	}
	if err := syscall.Rmdir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove cgroup %s: %w", dir, err)
	}
	return nil
}

var peakResident = regexp.MustCompile(`(?m)^VmHWM:\s*(\d+) kB$`)

// PeakMemory returns the largest resident size that the host's vcnd has had. It fails if vcnd has ended.
func (h *Host) PeakMemory() (api.Quantity, error) {
	pid, err := h.PID()
	if err != nil {
		return 0, err
	}
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // a process that has ended has none, or one without sizes
	m := peakResident.FindSubmatch(status)
	if m == nil {
		return 0, fmt.Errorf("vcnd of %s has ended", h.Name)
	}
	kib, err := strconv.ParseInt(string(m[1]), 10, 64)
	return api.Quantity(kib << 10), err
}
