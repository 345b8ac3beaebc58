package libvirt

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
)

// Disks come and go in the running machine only. Each start defines the domain anew.

const sectorBytes = 512

// isVolume reports whether a disk is neither a seed nor a packed image.
func isVolume(d *libvirtxml.DomainDisk) bool {
	return d.ReadOnly == nil || d.Serial != "" && d.Serial != seedSerial && !strings.HasPrefix(d.Serial, hostops.ImageSerialPrefix)
}

// dataOf returns the serial numbers of a guest's volumes, without its own disk.
func dataOf(disks []libvirtxml.DomainDisk) (serials []string) {
	for _, d := range disks {
		if d.Serial != "" && isVolume(&d) {
			serials = append(serials, d.Serial)
		}
	}
	return serials
}

// disk returns the disk with a serial number, or nil.
func (f *found) disk(serial string) *libvirtxml.DomainDisk {
	if i := slices.IndexFunc(f.disks, func(d libvirtxml.DomainDisk) bool { return d.Serial == serial }); i >= 0 && serial != "" {
		return &f.disks[i]
	}
	return nil
}

// onRunning runs one operation on a machine that runs in this generation.
func (d *Driver) onRunning(ctx context.Context, verb, reservation, node string, generation uint64, do func(*conn, *found) error) error {
	return d.onRunningOrBlocked(ctx, verb, reservation, node, generation, func(c *conn, have *found) error {
		if have.seen.Blocked {
			return fmt.Errorf("it has %s: %w", have.seen.Detail, hostops.ErrNotFound)
		}
		return do(c, have)
	})
}

// onRunningOrBlocked also takes a machine that has stopped on an I/O error.
func (d *Driver) onRunningOrBlocked(ctx context.Context, verb, reservation, node string, generation uint64, do func(*conn, *found) error) error {
	return d.on(ctx, verb, reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil {
			return err
		}
		if have == nil || have.seen.State != hostops.DomainRunning && !have.seen.Blocked || have.seen.Generation != generation {
			return fmt.Errorf("generation %d does not run: %w", generation, hostops.ErrNotFound)
		}
		return do(c, have)
	})
}

// Plug is hostops.Domains.
func (d *Driver) Plug(ctx context.Context, reservation, node string, generation uint64, data hostops.DataDisk) error {
	if err := data.Validate(); err != nil {
		return fmt.Errorf("plug disk: %w", err)
	}
	return d.onRunning(ctx, "plug disk into", reservation, node, generation, func(c *conn, have *found) error {
		if have.disk(data.Serial) != nil {
			return nil
		}
		in := input{DomainSpec: hostops.DomainSpec{Reservation: reservation, Node: node}, accel: d.accel}
		if c.xen {
			if err := linkDisks(reservation, node, data); err != nil {
				return err
			}
		}
		if err := c.setSecret(in.DomainSpec, data.Disk, data.Serial); err != nil {
			return err
		}
		for number := 1; number <= hostops.DataDisksMax; number++ {
			disk := dataDisk(in, data, number)
			if slices.ContainsFunc(have.disks, func(o libvirtxml.DomainDisk) bool { return o.Target != nil && o.Target.Dev == disk.Target.Dev }) {
				continue
			}
			if throttle(&disk, have.seen.Limits); have.ioThread {
				d.reserveAIO(data.Disk)
				speedUp(&disk, uint(min(have.cpus, queuesMax)))
			}
			text, err := disk.Marshal()
			if err != nil {
				return err
			}
			return c.DomainAttachDeviceFlags(have.dom, text, uint32(golibvirt.DomainDeviceModifyLive))
		}
		return fmt.Errorf("it has %d data disks, and room for no more: %w", hostops.DataDisksMax, hostops.ErrInvalid)
	})
}

// Unplug is hostops.Domains. libvirtd waits five seconds for the guest, and then answers without an error.
func (d *Driver) Unplug(ctx context.Context, reservation, node string, generation uint64, serial string) error {
	return d.onRunning(ctx, "unplug disk from", reservation, node, generation, func(c *conn, have *found) error {
		disk := have.disk(serial)
		if disk == nil {
			return c.forgetSecret(reservation, node, serial)
		}
		text, err := disk.Marshal()
		if err != nil {
			return err
		}
		if err := c.DomainDetachDeviceFlags(have.dom, text, uint32(golibvirt.DomainDeviceModifyLive)); err != nil {
			return err
		}
		if have, err = c.observe(have.dom); err != nil {
			return err
		}
		if have != nil && have.disk(serial) != nil {
			return fmt.Errorf("the guest has not released disk %s: %w", serial, hostops.ErrBusy)
		}
		return c.forgetSecret(reservation, node, serial)
	})
}

// forgetSecret undefines the secret of a data disk, if it has one.
func (c *conn) forgetSecret(reservation, node, serial string) error {
	if serial == "" { // that is the secret of the node's own disk
		return nil
	}
	for _, name := range []string{serial, serial + cephSecret} {
		sec, err := c.SecretLookupByUUID(golibvirt.UUID(secretUUID(reservation, node, name)))
		if err == nil {
			err = c.SecretUndefine(sec)
		}
		if err != nil && !is(err, golibvirt.ErrNoSecret) {
			return fmt.Errorf("forget secret: %w", err)
		}
	}
	return nil
}

// Grow is hostops.Domains. QEMU reads the size of a device or an iSCSI unit anew, and fails if that is
// too small. A file it cuts to the size that it is given, so it is never given less than the file has.
func (d *Driver) Grow(ctx context.Context, reservation, node string, generation uint64, serial string, sizeBytes int64) error {
	return d.onRunning(ctx, "grow disk of", reservation, node, generation, func(c *conn, have *found) error {
		disk := have.disk(serial)
		if disk == nil || disk.Target == nil {
			return fmt.Errorf("disk %s: %w", serial, hostops.ErrNotFound)
		}
		if c.xen {
			return growXen(ctx, diskLink(reservation, node, serial))
		}
		size := sizeBytes / sectorBytes * sectorBytes
		if disk.Source != nil && disk.Source.File != nil {
			file, err := os.Stat(disk.Source.File.File)
			if err != nil {
				return err
			}
			size = max(size, file.Size())
		}
		return c.DomainBlockResize(have.dom, disk.Target.Dev, uint64(size), golibvirt.DomainBlockResizeBytes)
	})
}
