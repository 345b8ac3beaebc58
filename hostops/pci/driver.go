package pci

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"vcn/hostops"
	"vcn/internal/durable"
)

// CheckTimeMax is how long the operator's check may take. A device that hangs it has failed.
const CheckTimeMax = 15 * time.Minute

// Pool names devices that are alike.
type Pool struct {
	Name      string
	Match     string   // vendor and product, as 10de:20b5
	Addresses []string // if not empty, only these devices
	// Check is a command that gets the address as its last argument. It may be empty.
	Check                       []string
	AllowNoReset, AllowNVSwitch bool
}

// Config says which devices are for nodes.
type Config struct {
	Pools []Pool
	Dir   string // of the faults
	// Failed is called when a device has gone out of service. It may be nil.
	Failed func()
	Root   string // stands in for / in tests
}

// Driver is hostops.Devices.
type Driver struct {
	cfg Config
	sys sysfs
	// preparing has the addresses that Prepare works on. The operator's check may use them as a host would.
	preparing sync.Map
	bindTime  time.Duration
}

var _ hostops.Devices = (*Driver)(nil)

// New returns a driver. It touches nothing.
func New(c Config) *Driver {
	return &Driver{cfg: c, sys: sysfs(cmp.Or(c.Root, "/")), bindTime: bindTimeMax}
}

// Found is a PCI device of the host.
type Found struct {
	hostops.Device        // its Pool is empty if no pool matches it
	ID, Driver     string // as 10de:20b5; the driver that has it now
	Virtual        bool   // it is a virtual function of another device
}

// Survey returns all devices of the host but bridges, each with what stands in the way of giving it out.
func (d *Driver) Survey() ([]Found, error) { return d.survey(true) }

// List is hostops.Devices.
func (d *Driver) List(context.Context) (out []hostops.Device, err error) {
	found, err := d.survey(false)
	for _, f := range found {
		out = append(out, f.Device)
	}
	return out, err
}

func (d *Driver) survey(all bool) (out []Found, err error) {
	addresses, err := names(d.sys.bus("devices"))
	if err != nil {
		return nil, fmt.Errorf("list devices: %w", err)
	}
	for _, address := range addresses {
		pool := d.poolOf(address)
		if pool.Name == "" && !all || d.sys.is(address, classBridge) {
			continue
		}
		f := Found{Device: hostops.Device{Pool: pool.Name, Address: address, Card: d.sys.is(address, classNetwork)},
			ID: d.sys.id(address), Driver: d.sys.link(address, "driver"), Virtual: d.sys.link(address, "physfn") != ""}
		if f.Functions, err = d.sys.functions(address); err != nil {
			return nil, fmt.Errorf("list devices: %w", err)
		}
		failure, err := os.ReadFile(d.faultFile(address))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("list devices: %w", err)
		}
		f.Fault = cmp.Or(string(failure), d.obstacle(f.Functions, pool))
		out = append(out, f)
	}
	return out, nil
}

// poolOf returns the first pool that matches a device; the zero value if none does.
func (d *Driver) poolOf(address string) Pool {
	id := d.sys.id(address)
	for _, p := range d.cfg.Pools {
		if p.Match == id && (len(p.Addresses) == 0 || slices.Contains(p.Addresses, address)) {
			return p
		}
	}
	return Pool{}
}

// obstacle says why a device cannot be given out as the host is set up now.
func (d *Driver) obstacle(functions []string, pool Pool) string {
	address := functions[0]
	if d.sys.link(address, "iommu_group") == "" {
		return "it is in no IOMMU group: switch the IOMMU on in the firmware, and boot with intel_iommu=on or amd_iommu=on"
	}
	slot, _, _ := strings.Cut(address, ".")
	for _, other := range functions[1:] {
		if !strings.HasPrefix(other, slot+".") || d.sys.id(other) == d.sys.id(address) || d.poolOf(other).Name != "" {
			return "it shares its IOMMU group with " + other + ": use another slot, or switch ACS on in the firmware"
		}
	}
	if _, busy := d.preparing.Load(address); !busy {
		for _, f := range functions {
			if use := d.sys.hostUse(f); use != "" {
				return use
			}
		}
	}
	if !pool.AllowNVSwitch && d.sys.isNVIDIA(address, classDisplay) {
		if at := d.sys.nvSwitch(); at != "" {
			return "the host has the NVSwitch " + at + ", which vcn does not set up, so CUDA would fail with error 802; see allowNVSwitch"
		}
	}
	if !pool.AllowNoReset && !d.sys.resets(functions) {
		return "it cannot be reset, so a tenant may find what the last one has left; allowNoReset accepts that"
	}
	return ""
}

func (d *Driver) faultFile(address string) string { return filepath.Join(d.cfg.Dir, address) }

// Restore forgets that a device has failed. It is checked again before its next tenant. The error is
// hostops.ErrNotFound if the device has not failed.
func (d *Driver) Restore(address string) error {
	if !hostops.IsPCIAddress(address) {
		return fmt.Errorf("restore device %q: %w", address, hostops.ErrNotFound)
	}
	err := os.Remove(d.faultFile(address))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("restore device %s: %w", address, hostops.ErrNotFound)
	}
	return err
}

// Prepare is hostops.Devices.
func (d *Driver) Prepare(ctx context.Context, address string) error {
	list, err := d.List(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(list, func(o hostops.Device) bool { return o.Address == address })
	switch {
	case i < 0:
		return fmt.Errorf("prepare device %s: %w", address, hostops.ErrNotFound)
	case list[i].Fault != "":
		return &hostops.DeviceFault{Address: address, Why: list[i].Fault}
	}
	if _, twice := d.preparing.LoadOrStore(address, true); twice {
		return fmt.Errorf("prepare device %s: %w", address, hostops.ErrBusy)
	}
	defer d.preparing.Delete(address)
	if err := d.unused(ctx, address); err != nil {
		return fmt.Errorf("prepare device %s: %w", address, err)
	}
	failure := d.renew(ctx, list[i].Functions)
	if failure == nil || ctx.Err() != nil { // a check that was interrupted proves nothing
		return ctx.Err()
	}
	if err := errors.Join(os.MkdirAll(d.cfg.Dir, 0o700), durable.WriteFile(d.faultFile(address), []byte(failure.Error()), 0o600)); err != nil {
		return fmt.Errorf("device %s: %w; keep that: %w", address, failure, err)
	}
	if d.cfg.Failed != nil {
		d.cfg.Failed()
	}
	return &hostops.DeviceFault{Address: address, Why: failure.Error()}
}

// unused loads VFIO, and returns hostops.ErrBusy if a machine has the device's group. Only one can open that.
func (d *Driver) unused(ctx context.Context, address string) error {
	if _, err := os.Stat(d.sys.bus("drivers", vfioDriver)); err != nil {
		if out, err := exec.CommandContext(ctx, "modprobe", "-a", vfioDriver, "vfio_iommu_type1").CombinedOutput(); err != nil {
			return fmt.Errorf("load %s: %w: %s", vfioDriver, err, bytes.TrimSpace(out))
		}
	}
	group, err := d.sys.openVFIO(d.sys.link(address, "iommu_group"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, syscall.EBUSY):
		return fmt.Errorf("a machine has it: %w", hostops.ErrBusy)
	case err != nil:
		return err
	}
	return group.Close()
}

// renew resets a device and has it checked. The host's driver sees it only after a reset.
func (d *Driver) renew(ctx context.Context, functions []string) error {
	check := d.poolOf(functions[0]).Check
	if err := d.takeAndReset(ctx, functions); err != nil || len(check) == 0 {
		return err
	}
	for _, f := range functions {
		if err := d.bind(ctx, f, ""); err != nil {
			return fmt.Errorf("the host's driver cannot have it: %w", err)
		}
	}
	// The host's driver does not keep the device, even if the check is interrupted.
	return cmp.Or(runCheck(ctx, check, functions[0]), d.takeAndReset(context.WithoutCancel(ctx), functions))
}

func (d *Driver) takeAndReset(ctx context.Context, functions []string) error {
	for _, f := range functions {
		if err := d.bind(ctx, f, vfioDriver); err != nil {
			return fmt.Errorf("it cannot be taken from the host: %w", err)
		}
	}
	return d.sys.reset(functions)
}

// checkOutputMax bounds what is kept of a failed check's output.
const checkOutputMax = 200

func runCheck(ctx context.Context, check []string, address string) error {
	ctx, cancel := context.WithTimeout(ctx, CheckTimeMax)
	defer cancel()
	cmd := exec.CommandContext(ctx, check[0], append(slices.Clone(check[1:]), address)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("its check has not ended within %s", CheckTimeMax)
	}
	said := strings.Join(strings.Fields(strings.ToValidUTF8(string(out[max(len(out)-checkOutputMax, 0):]), "")), " ")
	return errors.New(strings.TrimSuffix(fmt.Sprintf("its check has failed (%v): %s", err, said), ": "))
}
