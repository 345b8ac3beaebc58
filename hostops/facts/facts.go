package facts

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/hostops"
)

const (
	// KVM, TCG and Xen are the ways to run guests.
	KVM = "kvm"
	TCG = "tcg"
	Xen = "xen"

	qemuVersionTimeout = 5 * time.Second
)

// Config says where to read. The zero value reads this machine.
type Config struct {
	// Accel is auto (default), kvm, tcg or xen.
	Accel string
	// QEMU is the emulator's program; empty means qemu-system-x86_64.
	QEMU string
	// Proc, Sys, KVMDevice and XL stand in for /proc, /sys, /dev/kvm and Xen's program xl in tests.
	Proc, Sys, XL string
	KVMDevice     string
}

func (c *Config) defaults() {
	if c.Accel == "" {
		c.Accel = "auto"
	}
	if c.QEMU == "" {
		c.QEMU = "qemu-system-x86_64"
	}
	if c.Proc == "" {
		c.Proc = "/proc"
	}
	c.Sys, c.XL = cmp.Or(c.Sys, "/sys"), cmp.Or(c.XL, "xl")
	if c.KVMDevice == "" {
		c.KVMDevice = "/dev/kvm"
	}
}

// Read measures what this host can offer. CPUs are those this process may run
// on; memory is the kernel's MemTotal.
func Read(ctx context.Context, c Config) (hostops.Facts, error) {
	c.defaults()
	accel, why, err := Accel(c)
	if err != nil {
		return hostops.Facts{}, err
	}
	memory, err := memoryBytes(c.Proc + "/meminfo")
	if err != nil {
		return hostops.Facts{}, err
	}
	kernel, err := os.ReadFile(c.Proc + "/sys/kernel/osrelease")
	if err != nil {
		return hostops.Facts{}, fmt.Errorf("read kernel release: %w", err)
	}
	qemu, err := qemuVersion(ctx, c.QEMU)
	if err != nil {
		return hostops.Facts{}, err
	}
	platform, microcode, err := platform(c.Proc+"/cpuinfo", accel, qemu)
	if err != nil {
		return hostops.Facts{}, err
	}
	processor, err := processorModel(c.Proc + "/cpuinfo")
	if err != nil {
		return hostops.Facts{}, err
	}
	f := hostops.Facts{
		Processor:   processor,
		Platform:    platform,
		CPUs:        runtime.NumCPU(),
		MemoryBytes: memory,
		Accel:       accel,
		AccelWhy:    why,
		Kernel:      strings.TrimSpace(string(kernel)),
		QEMU:        qemu,
	}
	if accel == Xen {
		return underXen(ctx, c.XL, f)
	}
	if accel == KVM { // what libvirt's formatdomain page demands of host-passthrough
		f.Revision = fmt.Sprintf("microcode %s, kernel %s, QEMU %s", microcode, f.Kernel, qemu)
	}
	return f, nil
}

// Accel decides how guests run and says why. A device node alone proves
// nothing: without the processor's flags, guests under it can hang.
func Accel(c Config) (accel, why string, err error) {
	c.defaults()
	switch c.Accel {
	case TCG, KVM, Xen:
		return c.Accel, "set in the configuration", nil
	case "auto":
	default:
		return "", "", fmt.Errorf("choose accelerator: %q is not auto, kvm, tcg or xen", c.Accel)
	}
	if firstDomain(c.Sys) {
		return Xen, "this system is the first domain of Xen", nil
	}
	flag, err := firstFlag(c.Proc+"/cpuinfo", "vmx", "svm")
	if err != nil {
		return "", "", err
	}
	if flag == "" {
		return TCG, "the processor shows neither vmx nor svm", nil
	}
	f, err := os.OpenFile(c.KVMDevice, os.O_RDWR, 0)
	if err != nil {
		return TCG, fmt.Sprintf("the processor has %s, but %v", flag, err), nil
	}
	f.Close()
	return KVM, fmt.Sprintf("the processor has %s and %s opens", flag, c.KVMDevice), nil
}

// HasFlag reports whether this machine's processor has a feature.
func HasFlag(name string) (bool, error) {
	flag, err := firstFlag("/proc/cpuinfo", name)
	return flag != "", err
}

func firstFlag(path string, among ...string) (string, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read processor flags: %w", err)
	}
	lines := bufio.NewScanner(bytes.NewReader(b))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		key, value, ok := strings.Cut(lines.Text(), ":")
		if !ok || strings.TrimSpace(key) != "flags" {
			continue
		}
		for _, f := range strings.Fields(value) {
			if slices.Contains(among, f) {
				return f, nil
			}
		}
	}
	return "", lines.Err()
}

// platform names what the memory of a guest depends on. The features that a kernel shows may differ
// between processors of one model. QEMU's releases of one minor version read each other's. The name
// must stay what older releases make of the same host, so the microcode is returned beside it.
func platform(path, accel, qemu string) (name, microcode string, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return "", "", fmt.Errorf("read the processor's model: %w", err)
	}
	sum, microcode := sha256.New(), "unknown"
	fmt.Fprintln(sum, accel, qemu[:max(strings.LastIndex(qemu, "."), 0)])
	for line := range strings.Lines(string(b)) {
		key, value, _ := strings.Cut(line, ":")
		switch strings.TrimSpace(key) {
		case "vendor_id", "cpu family", "model", "model name", "stepping", "flags":
			fmt.Fprintln(sum, strings.TrimSpace(value))
		case "microcode":
			microcode = strings.TrimSpace(value)
		case "": // all processors of a host are alike
			return hex.EncodeToString(sum.Sum(nil)[:8]), microcode, nil
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:8]), microcode, nil
}

// processorModel returns the name of the first processor. No update of the kernel or the microcode changes it.
func processorModel(path string) (string, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read the processor's model: %w", err)
	}
	first, _, _ := strings.Cut(string(b), "\n\n")
	values := map[string]string{}
	for line := range strings.Lines(first) {
		key, value, _ := strings.Cut(line, ":")
		values[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return fmt.Sprintf("%s (family %s, model %s)", values["model name"], values["cpu family"], values["model"]), nil
}

func memoryBytes(path string) (int64, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("read memory size: %w", err)
	}
	for line := range strings.Lines(string(b)) {
		_, size, _ := strings.Cut(line, "MemTotal:") // the lines of a NUMA node begin with its number
		if f := strings.Fields(size); len(f) == 2 && f[1] == "kB" {
			kib, err := strconv.ParseInt(f[0], 10, 64)
			if err != nil {
				return 0, fmt.Errorf("read memory size: %w", err)
			}
			return kib << 10, nil
		}
	}
	return 0, fmt.Errorf("read memory size: no MemTotal in %s", path)
}

// qemuVersion asks the emulator; "QEMU emulator version 7.2.22 (Debian …)"
// becomes "7.2.22".
func qemuVersion(ctx context.Context, program string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, qemuVersionTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("ask the version of %s: %w", program, err)
	}
	_, rest, ok := strings.Cut(string(out), "version ")
	fields := strings.Fields(rest)
	if !ok || len(fields) == 0 {
		return "", fmt.Errorf("ask the version of %s: %w", program, errors.New("answer not understood"))
	}
	return fields[0], nil
}
