package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"

	"vcn/api"
	"vcn/fsm"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/images"
	"vcn/hostops/iscsi/targetd"
	"vcn/hostops/libvirt"
	"vcn/hostops/netlink"
	"vcn/hostops/openiscsi"
)

// drivers are what this host does its work with.
type drivers struct {
	facts      hostops.Facts
	domains    *libvirt.Driver
	networks   *netlink.Driver
	volumes    hostops.Volumes    // nil without class storage
	targets    *targetd.Client    // nil without class storage
	initiators hostops.Initiators // nil where nodes use QEMU's
	images     *images.Store
	archive    *images.Archive
	record     fsm.Host // what the host registers, but for what may change
}

// openDrivers reads what the machine is and opens a driver for each thing.
func openDrivers(ctx context.Context, c Config, id Identity, log *slog.Logger) (*drivers, error) {
	if err := checkMachine(c, sysClassNet, log); err != nil {
		return nil, err
	}
	d := &drivers{}
	var err error
	if d.facts, err = facts.Read(ctx, facts.Config{Accel: c.Libvirt.Accel}); err != nil {
		return nil, fmt.Errorf("read what this machine is: %w", err)
	}
	log.Info("machine", "cpus", d.facts.CPUs, "memory", api.Quantity(d.facts.MemoryBytes), "accel", d.facts.Accel, "why", d.facts.AccelWhy)
	if d.networks, err = openNetworks(ctx, c, id, log); err != nil {
		return nil, err
	}
	driver, why := d.networks.Driver()
	log.Info("cluster networks", "driver", driver, "why", why)
	if d.domains, err = libvirt.New(libvirt.Config{
		Socket: c.Libvirt.Socket, Cluster: id.ClusterID, Accel: c.Libvirt.Accel, Plugged: d.networks.GuardTaps, Log: log.With("room", "libvirt"),
	}); err != nil {
		return nil, fmt.Errorf("open libvirt: %w", err)
	}
	if d.images, err = images.New(images.Config{
		Dir: c.Images.Dir, CacheDir: c.Images.Cache, InitPath: c.Images.Init, FetchNetns: c.Images.FetchNetns, Accel: d.facts.Accel, Log: log.With("room", "images"),
	}); err != nil {
		return nil, errors.Join(fmt.Errorf("open images: %w", err), d.domains.Close())
	}
	d.archive = images.NewArchive(c.Images.Cache)
	if err := d.openStorage(ctx, c, id, log); err != nil {
		return nil, errors.Join(err, d.domains.Close())
	}
	d.describe(c, id, driver)
	return d, nil
}

// openNetworks opens the driver of private networks. It refuses a host that would be booked for nodes
// and could start none.
func openNetworks(ctx context.Context, c Config, id Identity, log *slog.Logger) (*netlink.Driver, error) {
	addr, err := netip.ParseAddr(c.Address)
	if err != nil {
		return nil, fmt.Errorf("read address: %w", err)
	}
	networks, err := netlink.New(netlink.Config{
		Driver: c.Network.Driver, Cluster: id.ClusterID, Underlay: c.Network.Underlay, Local: addr, MTU: c.Network.MTU,
		PublicBridge: c.Network.PublicBridge, Log: log.With("room", "netlink"),
	})
	if err != nil {
		return nil, fmt.Errorf("open networks: %w", err)
	}
	return networks, checkMTU(ctx, c, networks, log)
}

// openStorage opens both ends: the volumes of this host, and those of others.
func (d *drivers) openStorage(ctx context.Context, c Config, id Identity, log *slog.Logger) (err error) {
	if c.Initiator == "kernel" {
		d.initiators, err = openiscsi.New(openiscsi.Config{Initiator: hostops.InitiatorIQN(id.HostID), Log: log.With("room", "openiscsi")})
		if err != nil {
			return fmt.Errorf("open initiator: %w", err)
		}
	}
	if !c.Has(api.ClassStorage) {
		return nil
	}
	if d.volumes, err = openStore(ctx, c, id, log.With("room", "volume")); err != nil {
		return fmt.Errorf("open volumes: %w", err)
	}
	if d.targets, err = targetd.Dial(c.TargetSocket()); err != nil {
		return fmt.Errorf("open targets: %w", err)
	}
	return nil
}

// describe fills the record that the host registers.
func (d *drivers) describe(c Config, id Identity, network string) {
	d.record = fsm.Host{
		ID: id.HostID, Name: c.Name, Classes: c.Classes, Internal: c.Internal.Listen, API: c.APIAddress(),
		Underlay: c.Address, FailureDomain: c.FailureDomain, Incarnation: id.Place.Incarnation,
		CPUs: d.facts.CPUs, MemoryBytes: d.facts.MemoryBytes, ReserveBytes: fsm.HostReserve(d.facts.MemoryBytes),
		Accel: d.facts.Accel, Platform: d.facts.Platform, Revision: d.facts.Revision, Network: network, Initiator: c.Initiator, Version: Version,
	}
	if c.Capacity.CPUs > 0 {
		d.record.CPUs = c.Capacity.CPUs
	}
	if c.Capacity.Memory > 0 {
		d.record.MemoryBytes, d.record.ReserveBytes = int64(c.Capacity.Memory), 0
	}
	if d.volumes != nil {
		d.record.Storage, d.record.VolumeDriver = c.Storage.Portal, c.VolumeDriver()
	}
}

// imageReader is a body that also releases what was made for it.
type imageReader struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (r imageReader) Close() error {
	defer r.cancel()
	return r.ReadCloser.Close()
}
