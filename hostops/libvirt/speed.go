package libvirt

import (
	"context"
	"fmt"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

const (
	// queuesMax bounds the queues of a card or a disk. Each queue of a card has a thread in the host's kernel.
	queuesMax = 16
	// throttleGroup makes all disks of a machine share its limits.
	throttleGroup = "node"
)

// withQueues gives cards and disks a queue for each processor, and the disks a thread beside QEMU's main loop. An
// emulated machine only pays for more interrupts and threads.
func withQueues(d *libvirtxml.Domain, in input) error {
	if in.accel != facts.KVM {
		return nil
	}
	d.IOThreads = 1
	queues := uint(min(in.CPUs, queuesMax))
	for i := range d.Devices.Disks {
		speedUp(&d.Devices.Disks[i], queues)
	}
	for i := range d.Devices.Interfaces {
		if queues > 1 {
			d.Devices.Interfaces[i].Driver = &libvirtxml.DomainInterfaceDriver{Queues: queues}
		}
	}
	return nil
}

// speedUp leaves seeds and images alone. They are read once.
func speedUp(disk *libvirtxml.DomainDisk, queues uint) {
	if !isVolume(disk) {
		return
	}
	disk.Driver.IOThread, disk.Driver.Queues = new(uint(1)), &queues
	if disk.Source.Block != nil {
		disk.Driver.IO = "native"
	}
}

func withLimits(d *libvirtxml.Domain, in input) error {
	for i := range d.Devices.Disks {
		throttle(&d.Devices.Disks[i], in.Limits)
	}
	return nil
}

func throttle(disk *libvirtxml.DomainDisk, l hostops.DiskLimits) {
	if l != (hostops.DiskLimits{}) && isVolume(disk) {
		disk.IOTune = &libvirtxml.DomainDiskIOTune{TotalIopsSec: uint64(l.IOPS), TotalBytesSec: uint64(l.BytesPerSecond), GroupName: throttleGroup}
	}
}

// limitsOf returns the limits of the last volume of a guest. Limit sets that one last.
func limitsOf(disks []libvirtxml.DomainDisk) (l hostops.DiskLimits) {
	for _, disk := range disks {
		if !isVolume(&disk) {
			continue
		}
		if l = (hostops.DiskLimits{}); disk.IOTune != nil {
			l = hostops.DiskLimits{IOPS: int64(disk.IOTune.TotalIopsSec), BytesPerSecond: int64(disk.IOTune.TotalBytesSec)}
		}
	}
	return l
}

// Limit is hostops.Domains.
func (d *Driver) Limit(ctx context.Context, reservation, node string, generation uint64, l hostops.DiskLimits) error {
	if err := l.Validate(); err != nil {
		return fmt.Errorf("limit disks: %w", err)
	}
	if d.xen() {
		return errXen("limit the rates of disks")
	}
	params := []golibvirt.TypedParam{
		{Field: golibvirt.DomainBlockIotuneTotalIopsSec, Value: *golibvirt.NewTypedParamValueUllong(uint64(l.IOPS))},
		{Field: golibvirt.DomainBlockIotuneTotalBytesSec, Value: *golibvirt.NewTypedParamValueUllong(uint64(l.BytesPerSecond))},
	}
	if l != (hostops.DiskLimits{}) {
		params = append(params, param(golibvirt.DomainBlockIotuneGroupName, throttleGroup))
	}
	return d.onRunning(ctx, "limit disks of", reservation, node, generation, func(c *conn, have *found) error {
		for _, disk := range have.disks {
			if !isVolume(&disk) || disk.Target == nil {
				continue
			}
			if err := c.DomainSetBlockIOTune(have.dom, disk.Target.Dev, params, uint32(golibvirt.DomainAffectLive)); err != nil {
				return err
			}
		}
		return nil
	})
}
