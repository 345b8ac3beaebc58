package libvirt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/internal/pause"
)

const (
	// Each write of the guest waits for both disks. So a mirror gets ready however much the guest writes, and then
	// stays so.
	mirrorFlags = golibvirt.DomainBlockCopyReuseExt | golibvirt.DomainBlockCopyTransientJob | golibvirt.DomainBlockCopySynchronousWrites
	// unmirrorPatience is how long the end of a mirror is waited for, and unmirrorPoll how often it is looked for.
	unmirrorPatience = 10 * time.Second
	unmirrorPoll     = 10 * time.Millisecond
)

var _ hostops.Mirrors = (*Driver)(nil)

// diskOrOwn returns the disk with a serial number, the machine's own without one, or nil.
func (f *found) diskOrOwn(serial string) *libvirtxml.DomainDisk {
	if i := slices.IndexFunc(f.disks, func(d libvirtxml.DomainDisk) bool { return d.Target != nil && d.Target.Dev == "vda" }); i >= 0 && serial == "" {
		return &f.disks[i]
	}
	return f.disk(serial)
}

// mirrorsReady reports whether a machine has mirrors, and all of them are ready.
func (f *found) mirrorsReady() (ready bool) {
	for _, disk := range f.disks {
		if disk.Mirror != nil && disk.Mirror.Ready != "yes" {
			return false
		}
		ready = ready || disk.Mirror != nil
	}
	return ready
}

// Mirror is hostops.Mirrors.
func (d *Driver) Mirror(ctx context.Context, reservation, node string, generation uint64, to []hostops.DataDisk, rate int64) error {
	if d.xen() {
		return errXen("copy a disk that is in use: stop the node, or park its cluster")
	}
	return d.onRunningOrBlocked(ctx, "mirror disk of", reservation, node, generation, func(c *conn, have *found) error {
		in := input{DomainSpec: hostops.DomainSpec{Reservation: reservation, Node: node}}
		var params []golibvirt.TypedParam
		if rate > 0 {
			params = append(params, golibvirt.TypedParam{Field: golibvirt.DomainBlockCopyBandwidth, Value: *golibvirt.NewTypedParamValueUllong(uint64(max(rate/int64(len(to)), 1)))})
		}
		for _, target := range to {
			disk := have.diskOrOwn(target.Serial)
			if disk == nil {
				return fmt.Errorf("disk %q: %w", target.Serial, hostops.ErrNotFound)
			}
			copied := libvirtxml.DomainDisk{Driver: &libvirtxml.DomainDiskDriver{Type: "raw"}, Source: source(in, target.Disk, target.Serial)}
			text, err := copied.Marshal()
			if err == nil {
				err = c.setSecret(in.DomainSpec, target.Disk, target.Serial)
			}
			if err == nil {
				err = c.DomainBlockCopy(have.dom, disk.Target.Dev, text, params, mirrorFlags)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// onActive runs one operation on a machine that has a process. It does nothing without one.
func (d *Driver) onActive(ctx context.Context, verb, reservation, node string, do func(*conn, *found) error) error {
	return d.on(ctx, verb, reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil || have == nil || !have.active {
			return err
		}
		return do(c, have)
	})
}

// Mirrored is hostops.Mirrors.
func (d *Driver) Mirrored(ctx context.Context, reservation, node string) (s hostops.MirrorState, err error) {
	err = d.onActive(ctx, "look at mirrors of", reservation, node, func(c *conn, have *found) error {
		ready := 0
		for _, disk := range have.disks {
			if disk.Mirror == nil {
				continue
			}
			there, _, _, done, total, err := c.DomainGetBlockJobInfo(have.dom, disk.Target.Dev, 0)
			if err != nil {
				return err
			}
			s.Disks, s.Done, s.Total = s.Disks+int(there), s.Done+int64(done), s.Total+int64(total)
			if there != 0 && disk.Mirror.Ready == "yes" {
				ready++
			}
		}
		s.Ready = ready > 0 && ready == s.Disks
		return nil
	})
	return s, err
}

// Hold is hostops.Mirrors. QEMU drains and flushes all disks when it stops the guest.
func (d *Driver) Hold(ctx context.Context, reservation, node string, generation uint64) error {
	return d.onRunningOrBlocked(ctx, "hold", reservation, node, generation, func(c *conn, have *found) error { return c.DomainSuspend(have.dom) })
}

// Pivot is hostops.Mirrors.
func (d *Driver) Pivot(ctx context.Context, reservation, node string, to []hostops.DataDisk) error {
	return d.onActive(ctx, "pivot disk of", reservation, node, func(c *conn, have *found) error {
		for _, target := range to {
			disk, want := have.diskOrOwn(target.Serial), placeOf(source(input{}, target.Disk, ""))
			switch {
			case disk != nil && placeOf(disk.Source) == want:
			case disk == nil || disk.Mirror == nil || disk.Mirror.Ready == "" || placeOf(disk.Mirror.Source) != want:
				return fmt.Errorf("disk %q has no mirror to %s that is ready: %w", target.Serial, want, hostops.ErrStale)
			default:
				if err := c.DomainBlockJobAbort(have.dom, disk.Target.Dev, golibvirt.DomainBlockJobAbortPivot); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// placeOf names where the content of a disk is.
func placeOf(s *libvirtxml.DomainDiskSource) string {
	switch {
	case s == nil:
	case s.File != nil:
		return s.File.File
	case s.Block != nil:
		return s.Block.Dev
	case s.Network != nil && len(s.Network.Hosts) > 0:
		return s.Network.Hosts[0].Name + "/" + s.Network.Name
	}
	return ""
}

// Unmirror is hostops.Mirrors. QEMU ends a mirror only after its requests, and its initiator repeats those for ever.
func (d *Driver) Unmirror(ctx context.Context, reservation, node string) error {
	if d.xen() {
		return nil // it has no mirror
	}
	return d.onActive(ctx, "end mirrors of", reservation, node, func(c *conn, have *found) (err error) {
		for until := time.Now().Add(unmirrorPatience); have != nil && err == nil; have, err = c.observe(have.dom) {
			i := slices.IndexFunc(have.disks, func(disk libvirtxml.DomainDisk) bool { return disk.Mirror != nil })
			if i < 0 {
				return nil
			}
			if disk := have.disks[i]; disk.Mirror.Ready != "abort" {
				err = c.DomainBlockJobAbort(have.dom, disk.Target.Dev, golibvirt.DomainBlockJobAbortAsync)
			}
			if time.Now().After(until) || !pause.For(ctx, unmirrorPoll) {
				return errors.Join(fmt.Errorf("a mirror waits for the host of its copy: %w", hostops.ErrBusy), err)
			}
		}
		return err
	})
}
