package machine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/daemon/target"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/images"
	"vcn/hostops/iscsi/targetd"
	"vcn/hostops/libvirt"
	"vcn/hostops/netlink"
	"vcn/hostops/openiscsi"
	"vcn/hostops/rbd"
	"vcn/hostops/virtiofs"
	"vcn/hostops/volume"
	"vcn/internal/pause"
)

// Machine holds the drivers with which this host does its work.
type Machine struct {
	Domains    *libvirt.Driver
	Networks   *netlink.Driver
	Volumes    hostops.Volumes    // nil without a store; a compute host has one for local disks
	Targets    *targetd.Client    // nil without class storage
	Initiators hostops.Initiators // nil where nodes use QEMU's
	Images     *images.Store
	Archive    images.Archives
	Shares     *virtiofs.Driver
	Devices    hostops.Devices // nil without pools
	Ceph       *rbd.Client     // nil without a pool
	CephAccess *rbd.Access     // nil without a pool
	Backups    hostops.Backups // nil without a repository
	// Changed gets a value when Record has news that cannot wait.
	Changed chan struct{}

	facts      hostops.Facts
	record     model.Host // the part of the host's record that does not change
	storageMax int64      // capacity.storage; 0 for no limit
	room       storeRoom
	addresses  addressList
	hypervisor atomic.Pointer[hypervisor]
	devices    atomic.Pointer[[]model.Device]

	rebootCommand []string // empty if the host cannot reboot itself
}

// Open reads what the machine is and opens a driver for each thing.
func Open(ctx context.Context, c config.Config, id identity.Identity, version string, log *slog.Logger) (*Machine, error) {
	system := facts.System(os.DirFS("/"))
	warnOfSystem(system, log) // first, because it may explain any failure below
	if err := checkMachine(c, sysClassNet, log); err != nil {
		return nil, err
	}
	m := &Machine{storageMax: int64(c.Capacity.Storage), Changed: make(chan struct{}, 1)}
	var err error
	if m.facts, err = facts.Read(ctx, facts.Config{Accel: c.Libvirt.Accel}); err != nil {
		return nil, fmt.Errorf("read what this machine is: %w", err)
	}
	log.Info("inspected the machine", "system", system, "cpus", m.facts.CPUs, "memory", api.Quantity(m.facts.MemoryBytes), "accel", m.facts.Accel, "why", m.facts.AccelWhy)
	if err := checkHypervisor(c, m.facts.Accel); err != nil {
		return nil, err
	}
	if m.Networks, err = openNetworks(ctx, c, id, log); err != nil {
		return nil, err
	}
	driver, why := m.Networks.Driver()
	log.Info("chose the driver of cluster networks", "driver", driver, "why", why)
	if m.Domains, err = libvirt.New(libvirt.Config{
		Socket: c.Libvirt.Socket, Cluster: id.ClusterID, Accel: c.Libvirt.Accel, Plugged: m.Networks.GuardTaps, Log: log.With("component", "libvirt"),
		PassCPU: c.Libvirt.CPUMode == config.CPUPassthrough,
		Multifd: c.Libvirt.Multifd,
	}); err != nil {
		return nil, fmt.Errorf("open libvirt: %w", err)
	}
	store := images.Config{
		Dir: c.Images.Dir, CacheDir: c.Images.Cache, InitPath: c.Images.Init, GuestPath: findGuestProgram(c.Images.Init),
		Sources: c.Images.Sources, FetchNetns: c.Images.FetchNetns, BuildMemoryBytes: int64(c.Images.BuildMemory),
		Accel: m.facts.Accel, Log: log.With("component", "images"),
	}
	if m.Images, err = images.New(store); err != nil {
		return nil, errors.Join(fmt.Errorf("open images: %w", err), m.Domains.Close())
	}
	m.Archive = images.NewArchives(store)
	if err := m.openStorage(ctx, c, id, log); err != nil {
		return nil, errors.Join(err, m.Domains.Close())
	}
	m.describe(c, id, driver, version)
	m.openShares(c)
	m.rebootCommand = rebootCommand(c.RebootCommand, os.DirFS("/"), os.Getppid())
	m.record.EnforcesReach = m.Networks.CanClose()
	if why := m.Networks.NoFrontends(); why != "" { // the agent goes on serving the frontends that run here
		log.Warn("this host does not register as a gateway", "why", why)
		m.record.Classes = slices.DeleteFunc(slices.Clone(c.Classes), func(class api.Class) bool { return class == api.ClassGateway })
	}
	if err := errors.Join(m.openServices(c), m.openHardware(ctx, c, log)); err != nil {
		return nil, errors.Join(err, m.Domains.Close())
	}
	m.record.System, m.record.NoBuilds = system, noBuilds(ctx, m.Images.CheckBuilds, log)
	return m, nil
}

// openNetworks opens the driver of private networks. It refuses a host that would be booked for nodes
// and could start none.
func openNetworks(ctx context.Context, c config.Config, id identity.Identity, log *slog.Logger) (*netlink.Driver, error) {
	addr, err := netip.ParseAddr(c.Address)
	if err != nil {
		return nil, fmt.Errorf("read address: %w", err)
	}
	users, _ := netip.ParseAddr(c.UserAddress) // it may be a name
	networks, err := netlink.New(netlink.Config{
		Driver: c.Network.Driver, Cluster: id.ClusterID, Underlay: c.Network.Underlay, Local: addr, MTU: c.Network.MTU,
		PublicBridge: c.Network.PublicBridge, Gateway: c.Has(api.ClassGateway), UserAddress: users, Log: log.With("component", "netlink"),
	})
	if err != nil {
		return nil, fmt.Errorf("open networks: %w", err)
	}
	return networks, checkNetworks(ctx, c, networks, log)
}

// openStorage opens both ends: the volumes of this host, and those of others.
func (m *Machine) openStorage(ctx context.Context, c config.Config, id identity.Identity, log *slog.Logger) (err error) {
	if c.Initiator == "kernel" {
		m.Initiators, err = openiscsi.New(openiscsi.Config{Initiator: hostops.InitiatorIQN(id.HostID), Log: log.With("component", "openiscsi")})
		if err != nil {
			return fmt.Errorf("open initiator: %w", err)
		}
	}
	if c.Has(api.ClassStorage) {
		if m.Targets, err = targetd.Dial(c.TargetSocket()); err != nil {
			return fmt.Errorf("open targets: %w", err)
		}
	} else if !c.Has(api.ClassCompute) {
		return nil
	}
	switch volumes, err := openStore(ctx, c, id, m.Targets, log.With("component", "volume")); {
	case err == nil:
		m.Volumes = volumes
	case m.Targets != nil, errors.Is(err, errDisksLeft):
		return fmt.Errorf("open volumes: %w", err)
	default:
		log.Warn("this host takes no workers with local disks", "err", err)
	}
	return nil
}

// describe fills the record that the host registers.
func (m *Machine) describe(c config.Config, id identity.Identity, network, version string) {
	m.record = model.Host{
		ID: id.HostID, Name: c.Name, Classes: c.Classes, Internal: c.Internal.Listen, API: c.APIAddress(),
		Underlay: c.Address, FailureDomain: c.FailureDomain, Incarnation: id.Place.Incarnation, NeverPeer: c.Raft.NeverPeer,
		CPUs: m.facts.CPUs, MemoryBytes: m.facts.MemoryBytes, ReserveBytes: fsm.HostReserve(m.facts.MemoryBytes),
		Accel: m.facts.Accel, Platform: m.facts.Platform, Revision: m.facts.Revision, Network: network, Initiator: c.Initiator, Version: version,
	}
	m.record.NoPublicBridge = c.Has(api.ClassGateway) && c.Network.PublicBridge == ""
	if c.UserAddress != "" {
		m.record.UserAPI = c.UserAPIAddress()
	}
	if m.facts.Accel == facts.TCG && c.Libvirt.Accel != facts.TCG {
		m.record.NoKVM = m.facts.AccelWhy
	}
	if c.Capacity.CPUs > 0 {
		m.record.CPUs = c.Capacity.CPUs
	}
	if c.Capacity.Memory > 0 {
		m.record.MemoryBytes, m.record.ReserveBytes = int64(c.Capacity.Memory), 0
	}
	if m.Volumes != nil {
		m.record.VolumeBytesMax = int64(api.VolumeSizeLimit)
	}
	if files, ok := m.Volumes.(*volume.File); ok {
		m.record.VolumeBytesMax = files.LargestFile(m.record.VolumeBytesMax)
	}
	if m.Targets != nil {
		m.record.Storage, m.record.VolumeDriver = c.Storage.Portal, c.VolumeDriver()
		m.record.StorageClass, m.record.SharesBlocks = c.Storage.Class, m.Volumes.SharesBlocks()
	}
}

func (m *Machine) changed() {
	pause.Wake(m.Changed)
}

// Sized returns this host's record with the present size and room of its store. Each advert calls it, and so Changed
// tells of a store that fills.
func (m *Machine) Sized(ctx context.Context) model.Host {
	h := m.record
	if m.Volumes == nil {
		return h
	}
	h.StorageBytes, h.Room = m.room.look(ctx, m.Volumes, m.changed)
	if m.storageMax > 0 {
		h.StorageBytes = min(h.StorageBytes, m.storageMax)
	}
	return h
}

// StorageWarning says that capacity.storage is more than the store has, or returns "". vcnd starts anyway, because
// a store can shrink while nodes need its disks.
func (m *Machine) StorageWarning() string {
	size := m.room.size()
	if size == 0 || m.storageMax <= size {
		return ""
	}
	return fmt.Sprintf("capacity.storage is %s, but the store has only %s, and the host offers no more; lower or remove that setting in vcnd.yaml, or enlarge the store",
		api.Quantity(m.storageMax).Short(), api.Quantity(size).Short())
}

// Record returns the record that this host registers: Sized, which keys it lacks, its devices and shares, and the engine of the target process.
func (m *Machine) Record(ctx context.Context) model.Host {
	h := m.Sized(ctx)
	m.addHypervisor(&h)
	h.Shares, _ = m.ShareHealth()
	h.Boot, h.Addresses = m.Boot(), m.addresses.read()
	if err := m.Images.CheckSandbox(); err != nil && h.NoBuilds == "" {
		h.NoBuilds = err.Error()
	}
	h.NoBackups, h.NoStoreKey = m.Backups == nil, m.Ceph != nil && !m.Ceph.HasKey()
	h.CephDaemons = m.CephDaemons()
	if m.CephAccess != nil {
		if err := m.CephAccess.CheckRoutes(); err != nil {
			h.NoFence = err.Error()
		}
	}
	if h.Devices = m.listDevices(ctx); m.Targets == nil {
		return h
	}
	ctx, cancel := context.WithTimeout(ctx, target.AnswerMax)
	defer cancel()
	if name, _, err := m.Targets.Engine(ctx); err == nil {
		h.TargetEngine = name
	}
	return h
}

// StoreHealth returns the error of the last look at the store.
func (m *Machine) StoreHealth() error { return m.room.health() }
