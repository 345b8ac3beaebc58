package fake

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"vcn/hostops"
)

// dataOf returns hostops.Domain.Data of a machine.
func dataOf(s hostops.DomainSpec) (serials []string) {
	for _, d := range s.Data {
		if !strings.HasPrefix(d.Serial, hostops.ImageSerialPrefix) {
			serials = append(serials, d.Serial)
		}
	}
	return serials
}

// dataIndex returns the place of a disk in the guest's Data, or -1.
func (d *domain) dataIndex(serial string) int {
	return slices.IndexFunc(d.spec.Data, func(o hostops.DataDisk) bool { return o.Serial == serial })
}

// onRunning calls do with a guest that runs in this generation. do holds h.mu.
func (f domains) onRunning(k string, generation uint64, do func(*domain) error) error {
	return f.onRunningOrBlocked(k, generation, func(d *domain) error {
		if d.seen.Blocked {
			return fmt.Errorf("domain %s has %s: %w", k, d.seen.Detail, hostops.ErrNotFound)
		}
		return do(d)
	})
}

// onRunningOrBlocked also takes a guest that has stopped on an I/O error.
func (f domains) onRunningOrBlocked(k string, generation uint64, do func(*domain) error) error {
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	switch d := f.h.domains[k]; {
	case d != nil && d.foreign:
		return fmt.Errorf("domain %s: %w", k, hostops.ErrForeign)
	case d == nil || d.seen.State != hostops.DomainRunning && !d.seen.Blocked || d.seen.Generation != generation:
		return fmt.Errorf("generation %d of domain %s does not run: %w", generation, k, hostops.ErrNotFound)
	default:
		return do(d)
	}
}

func (f domains) Plug(ctx context.Context, reservation, node string, generation uint64, disk hostops.DataDisk) error {
	if err := disk.Validate(); err != nil {
		return fmt.Errorf("plug disk: %w", err)
	}
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Plug", k); err != nil {
		return err
	}
	disk.Disk = f.h.plainSpec(hostops.DomainSpec{Disk: disk.Disk}).Disk
	has := false
	if err := f.onRunning(k, generation, func(d *domain) error { has = d.dataIndex(disk.Serial) >= 0; return nil }); err != nil || has {
		return err
	}
	if err := f.login(hostops.DomainSpec{Disk: disk.Disk}); err != nil {
		return fmt.Errorf("plug disk into domain %s: %w", k, err)
	}
	return f.onRunning(k, generation, func(d *domain) error {
		if len(d.spec.Data) >= hostops.DataDisksMax {
			return fmt.Errorf("domain %s has room for no more disks: %w", k, hostops.ErrInvalid)
		}
		d.spec.Data = append(slices.Clip(d.spec.Data), disk)
		d.devices, d.seen.Data = append(d.devices, f.h.deviceOf(disk.Disk.Path)), dataOf(d.spec)
		return nil
	})
}

// Unplug fails while a guest boots: its firmware releases no disk.
func (f domains) Unplug(ctx context.Context, reservation, node string, generation uint64, serial string) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Unplug", k); err != nil {
		return err
	}
	var gone hostops.DomainSpec
	err := f.onRunning(k, generation, func(d *domain) error {
		i := d.dataIndex(serial)
		if i < 0 {
			return nil
		}
		if !d.seen.Ready || len(d.mirrors) > 0 {
			return fmt.Errorf("the guest of domain %s has not released disk %s: %w", k, serial, hostops.ErrBusy)
		}
		gone.Disk = d.spec.Data[i].Disk
		d.spec.Data = slices.Delete(slices.Clone(d.spec.Data), i, i+1)
		d.devices, d.seen.Data = slices.Delete(d.devices, i+1, i+2), dataOf(d.spec)
		return nil
	})
	f.h.cfg.Fabric.logout(gone)
	return err
}

// Grow changes nothing, because fake disks have no content. Tests find it among the calls.
func (f domains) Grow(ctx context.Context, reservation, node string, generation uint64, serial string, sizeBytes int64) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Grow", fmt.Sprint(k, " ", serial, " ", sizeBytes)); err != nil {
		return err
	}
	return f.onRunning(k, generation, func(d *domain) error {
		if d.dataIndex(serial) < 0 {
			return fmt.Errorf("disk %s of domain %s: %w", serial, k, hostops.ErrNotFound)
		}
		return nil
	})
}
