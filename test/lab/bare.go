package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"vcn/hostops/facts"
)

// Firmware of a bare machine.
const (
	BIOS = "bios"
	UEFI = "uefi"
)

// OVMF is the firmware for UEFI, of Debian's package ovmf, in parts: the program and its empty variables.
const (
	ovmfCode = "/usr/share/OVMF/OVMF_CODE_4M.fd"
	ovmfVars = "/usr/share/OVMF/OVMF_VARS_4M.fd"
)

// BareConfig describes a machine as it is bought.
type BareConfig struct {
	Name        string
	Firmware    string // BIOS or UEFI
	MemoryBytes int64
	CPUs        int
	DiskBytes   int64
	NICs        []NIC // it boots from the first while its disk is empty
}

// Bare is a machine with firmware, an empty disk and cards, and nothing else: it boots from the
// network until its disk has a system, which decides how it can be reached.
type Bare struct {
	cfg BareConfig
	dir string
	vm  *process
}

// BareFor switches a bare machine on for a test, and ends it after that. What a failed one wrote to its
// console is kept.
func BareFor(t TB, cfg BareConfig) *Bare {
	t.Helper()
	b := &Bare{cfg: cfg}
	t.Cleanup(func() {
		if t.Failed() {
			to := filepath.Join(LogsDir(), strings.ReplaceAll(t.Name(), "/", "-"), cfg.Name+"-"+consoleName)
			console, err := os.ReadFile(b.Console())
			t.Logf("console of %s: %s %v", cfg.Name, to, errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, console, 0o644)))
		}
		if err := b.close(); err != nil {
			t.Fatalf("%v", err)
		}
	})
	if err := b.start(); err != nil {
		t.Fatalf("switch on %s: %v", cfg.Name, err)
	}
	return b
}

// Name is what the test calls it.
func (b *Bare) Name() string { return b.cfg.Name }

// Console is what it wrote to its first serial port.
func (b *Bare) Console() string { return filepath.Join(b.dir, consoleName) }

// Disk is the file of its disk.
func (b *Bare) Disk() string { return filepath.Join(b.dir, "disk.img") }

func (b *Bare) start() (err error) {
	if err := os.MkdirAll(StateDir(), 0o755); err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp(StateDir(), b.cfg.Name+"."); err != nil {
		return err
	}
	// Should this process be killed, the next machine's start removes the directory: see sweep.
	own, err := startTime(os.Getpid())
	if err != nil {
		return err
	}
	st, err := json.Marshal(state{Name: b.cfg.Name, Owner: os.Getpid(), Since: own})
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(b.dir, stateName), st, 0o600); err != nil {
		return err
	}
	disk, err := os.Create(b.Disk())
	if err != nil {
		return err
	}
	if err := errors.Join(disk.Truncate(b.cfg.DiskBytes), disk.Close()); err != nil {
		return err
	}
	args, files, err := b.arguments()
	defer func() {
		for _, f := range files {
			_ = f.Close() // QEMU has its own
		}
	}()
	if err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(b.dir, qemuLogName))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command("qemu-system-x86_64", args...)
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = log, log, files
	b.vm, err = spawn(cmd, false)
	return err
}

func (b *Bare) arguments() (args []string, files []*os.File, err error) {
	accel, _, err := facts.Accel(facts.Config{})
	if err != nil {
		return nil, nil, err
	}
	args = []string{"-name", b.cfg.Name, "-nodefaults", "-no-user-config", "-display", "none", "-m", strconv.FormatInt(b.cfg.MemoryBytes>>20, 10), "-smp", strconv.Itoa(max(b.cfg.CPUs, 1))}
	if accel == facts.TCG {
		args = append(args, "-machine", "pc", "-cpu", facts.EmulatedCPU(), "-accel", "tcg,thread=multi,tb-size=256")
	} else {
		args = append(args, "-machine", "pc,accel=kvm", "-cpu", "host")
	}
	rom, diskOrder, cardOrder := "", 2, 1
	if b.cfg.Firmware == UEFI {
		// An installer tells the firmware to start from the disk first. QEMU's order would undo that at each start, and
		// the firmware would look for the network for minutes. An empty disk is passed over at once.
		diskOrder, cardOrder = 1, 2
		vars, err := os.ReadFile(ovmfVars)
		if err != nil {
			return nil, nil, err
		}
		own := filepath.Join(b.dir, "vars.fd")
		if err := os.WriteFile(own, vars, 0o600); err != nil {
			return nil, nil, err
		}
		args = append(args, "-drive", "if=pflash,format=raw,readonly=on,file="+ovmfCode, "-drive", "if=pflash,format=raw,file="+comma(own))
		rom = ",romfile=" // the firmware has a driver of its own
	}
	args = append(args, "-vga", "std", "-chardev", "file,id=console,path="+comma(b.Console()), "-serial", "chardev:console", "-device", "virtio-rng-pci",
		"-drive", "if=none,id=disk,format=raw,cache=unsafe,discard=unmap,file="+comma(b.Disk()), "-device", fmt.Sprintf("virtio-blk-pci,drive=disk,serial=disk0,bootindex=%d", diskOrder))
	for i, n := range b.cfg.NICs {
		f, err := n.Cable.openTap(bareTap(n))
		if err != nil {
			return nil, files, err
		}
		files = append(files, f)
		order := ""
		if i == 0 {
			order = fmt.Sprintf(",bootindex=%d", cardOrder)
		}
		args = append(args, "-netdev", fmt.Sprintf("tap,id=card%d,fd=%d", i, 2+len(files)),
			"-device", fmt.Sprintf("virtio-net-pci,netdev=card%d,mac=%s%s%s", i, n.MAC, order, rom))
	}
	return args, files, nil
}

func bareTap(n NIC) string { return "t" + strings.ReplaceAll(n.MAC, ":", "") }

func (b *Bare) close() error {
	var errs []error
	if b.vm != nil {
		errs = append(errs, b.vm.kill())
	}
	for _, n := range b.cfg.NICs {
		errs = append(errs, n.Cable.removeTap(bareTap(n)))
	}
	if b.dir != "" {
		errs = append(errs, os.RemoveAll(b.dir))
	}
	return errors.Join(errs...)
}
