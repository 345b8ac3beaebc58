package fake

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"vcn/hostops"
)

// device is a device with what its tenants have done to it.
type device struct {
	hostops.Device
	broken bool   // its next check fails
	leftBy string // the reservation that has used it since its last reset
}

type devices struct{ h *Host }

// Devices is the driver of the host's devices.
func (h *Host) Devices() hostops.Devices { return devices{h} }

// AddDevices gives the host so many more devices of a pool, and returns their addresses.
func (h *Host) AddDevices(pool string, n int) (addresses []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for range n {
		address := fmt.Sprintf("0000:%02x:00.0", len(h.pci)+1)
		h.pci = append(h.pci, &device{Device: hostops.Device{Pool: pool, Address: address, Functions: []string{address}}})
		addresses = append(addresses, address)
	}
	return addresses
}

// BreakDevice lets the next check of a device fail.
func (h *Host) BreakDevice(address string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.device(address).broken = true
}

// RepairDevice brings a device back into service.
func (h *Host) RepairDevice(address string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.device(address)
	d.broken, d.Fault = false, ""
}

// Misuses returns each time that a guest was to start with a device that another one had, or that another
// reservation had used since its last reset. A real host would not notice the second.
func (h *Host) Misuses() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.misuses)
}

// device returns the device with an address, or nil; h.mu is held.
func (h *Host) device(address string) *device {
	if i := slices.IndexFunc(h.pci, func(d *device) bool { return d.Address == address }); i >= 0 {
		return h.pci[i]
	}
	return nil
}

// userOf returns the guest that has a device now, or ""; h.mu is held.
func (h *Host) userOf(address string) string {
	for k, d := range h.domains {
		if d.up() && slices.ContainsFunc(d.spec.Devices, func(f []string) bool { return f[0] == address }) {
			return k
		}
	}
	return ""
}

// takeDevices gives a guest that starts its devices; h.mu is held.
func (h *Host) takeDevices(s hostops.DomainSpec) error {
	k := key(s.Reservation, s.Node)
	for _, functions := range s.Devices {
		d := h.device(functions[0])
		if d == nil {
			return fmt.Errorf("device %s: %w", functions[0], hostops.ErrNotFound)
		}
		if user := h.userOf(d.Address); user != "" {
			h.misuses = append(h.misuses, fmt.Sprintf("%s was to get device %s, which %s has", k, d.Address, user))
			return fmt.Errorf("device %s: %w", d.Address, hostops.ErrBusy)
		}
		if d.leftBy != "" && d.leftBy != s.Reservation {
			h.misuses = append(h.misuses, fmt.Sprintf("%s got device %s as %s had left it", k, d.Address, d.leftBy))
		}
		d.leftBy = s.Reservation
	}
	return nil
}

func (f devices) List(ctx context.Context) (out []hostops.Device, err error) {
	if err := f.h.enter(ctx, "Devices", "List", ""); err != nil {
		return nil, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	for _, d := range f.h.pci {
		out = append(out, d.Device)
	}
	return out, nil
}

func (f devices) Prepare(ctx context.Context, address string) error {
	if err := f.h.enter(ctx, "Devices", "Prepare", address); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	switch d := f.h.device(address); {
	case d == nil:
		return fmt.Errorf("prepare device %s: %w", address, hostops.ErrNotFound)
	case f.h.userOf(address) != "":
		return fmt.Errorf("prepare device %s: %w", address, hostops.ErrBusy)
	case d.broken:
		d.Fault = "its check has failed"
		return &hostops.DeviceFault{Address: address, Why: d.Fault}
	default:
		d.leftBy = ""
		return nil
	}
}

// Limit is hostops.Domains.
func (f domains) Limit(ctx context.Context, reservation, node string, generation uint64, l hostops.DiskLimits) error {
	k := key(reservation, node)
	if err := l.Validate(); err != nil {
		return fmt.Errorf("limit disks: %w", err)
	}
	if err := f.h.enter(ctx, "Domains", "Limit", k); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	d := f.h.domains[k]
	if d == nil || d.foreign || d.seen.State != hostops.DomainRunning || d.seen.Generation != generation {
		return fmt.Errorf("limit disks of %s: %w", k, hostops.ErrNotFound)
	}
	d.seen.Limits = l
	return nil
}

type throttles struct{ h *Host }

// Throttles is the driver of network rates.
func (h *Host) Throttles() hostops.Throttles { return throttles{h} }

func (f throttles) Throttle(ctx context.Context, rates map[hostops.LeasedNode]int64) error {
	if err := f.h.enter(ctx, "Throttles", "Throttle", ""); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	f.h.rates = maps.Clone(rates)
	return nil
}

// NetRate returns the bound of a node's network; 0 without one.
func (h *Host) NetRate(n hostops.LeasedNode) int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.rates[n]
}
