package libvirt

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/memstream"
)

// Each host drives its own half of libvirt's migration protocol, so no libvirtd listens on a network.
// The old host does Begin and Perform, the new one Prepare and Finish. Nobody calls Confirm: it would
// end or resume the old process, and that is the caller's decision.

// migrateFlags lacks auto-converge: package precopy pauses a busy guest once, where QEMU would slow it down for long.
// libvirt calls a migration unsafe unless it can see that both hosts have the same disk.
const migrateFlags = golibvirt.MigrateLive | golibvirt.MigratePaused | golibvirt.MigrateAbortOnError | golibvirt.MigrateUnsafe

// reasonPatience is how long the new QEMU may take to end by itself after its memory has stopped coming.
const reasonPatience = 3 * time.Second

// withSockets adds multifd to the settings of a migration, if QEMU has further sockets beside its main one.
func withSockets(count int, params []golibvirt.TypedParam, flags golibvirt.DomainMigrateFlags) ([]golibvirt.TypedParam, golibvirt.DomainMigrateFlags) {
	if count == 1 {
		return params, flags
	}
	further := golibvirt.TypedParam{Field: golibvirt.MigrateParamParallelConnections, Value: *golibvirt.NewTypedParamValueInt(int32(count - 1))}
	return append(params, further), flags | golibvirt.MigrateParallel
}

// cookie stands for the greeting of the other libvirtd, and offers no optional feature. The real one would refuse
// hosts whose firmware gives them the same UUID. libvirtd 9.0 crashes without any.
func cookie(dom golibvirt.Domain) []byte {
	return fmt.Appendf(nil, "<qemu-migration><name>%s</name><uuid>%s</uuid><hostname>other</hostname><hostuuid>%s</hostuuid></qemu-migration>\x00",
		dom.Name, uuid.UUID(dom.UUID), idSpace)
}

func param(name, value string) golibvirt.TypedParam {
	return golibvirt.TypedParam{Field: name, Value: *golibvirt.NewTypedParamValueString(value)}
}

// Receive is hostops.Domains.
func (d *Driver) Receive(ctx context.Context, s hostops.DomainSpec, link hostops.Incoming) (pausedAt time.Time, err error) {
	if d.xen() {
		return time.Time{}, errXen("migrate a node")
	}
	if err := s.Validate(); err != nil {
		return time.Time{}, fmt.Errorf("receive domain: %w", err)
	}
	err = d.on(ctx, "receive", s.Reservation, s.Node, func(c *conn) error {
		if have, err := c.find(s.Reservation, s.Node); err != nil {
			return err
		} else if have != nil && have.active {
			return fmt.Errorf("generation %d is here: %w", have.seen.Generation, hostops.ErrBusy)
		}
		version, err := c.ConnectGetVersion()
		if err != nil {
			return err
		}
		stream, err := memstream.NewReceiver(link, version)
		if err != nil {
			return err
		}
		return d.start(c, s, true, func(dom golibvirt.Domain, own string) error {
			definition, err := transplant(stream.Definition, own, version)
			if err != nil {
				return err
			}
			if pausedAt, err = d.arrive(ctx, c, dom, definition, stream); err != nil {
				return errors.Join(err, c.destroy(dom))
			}
			return nil
		})
	})
	return pausedAt, err
}

// arrive starts a process that waits for a memory, and feeds it. libvirtd ends that process if the
// connection breaks before the memory is whole.
func (d *Driver) arrive(ctx context.Context, c *conn, dom golibvirt.Domain, definition string, stream *memstream.Receiver) (pausedAt time.Time, err error) {
	// A port on the loopback, because AppArmor lets QEMU make no socket at a path that is known beforehand.
	params, flags := withSockets(stream.Sockets, []golibvirt.TypedParam{
		param(golibvirt.MigrateParamDestName, dom.Name), param(golibvirt.MigrateParamDestXML, definition),
		param(golibvirt.MigrateParamURI, "tcp://127.0.0.1"), param(golibvirt.MigrateParamListenAddress, "127.0.0.1"),
	}, migrateFlags)
	_, uri, err := c.DomainMigratePrepare3Params(params, cookie(dom), uint32(flags))
	if err != nil {
		return time.Time{}, err
	}
	if pausedAt, err = d.feed(ctx, uri, stream); err == nil {
		_, _, err = c.DomainMigrateFinish3Params(params, cookie(dom), uint32(flags), 0)
		return pausedAt, err
	}
	// Finish waits for QEMU's own reason. With multifd, QEMU may wait for ever for a socket that has ended.
	stuck := time.AfterFunc(reasonPatience, func() { _ = c.DomainDestroy(dom) }) // the caller destroys it again
	defer stuck.Stop()
	const cancelled = 1
	_, _, finished := c.DomainMigrateFinish3Params(params, cookie(dom), uint32(flags), cancelled)
	if errors.As(err, new(memstream.GivenUp)) { // this QEMU has only missed the rest
		return time.Time{}, err
	}
	return time.Time{}, errors.Join(err, finished)
}

// feed copies the memory to the process that listens at uri, until the old host says that it has paused.
func (d *Driver) feed(ctx context.Context, uri golibvirt.OptString, stream *memstream.Receiver) (pausedAt time.Time, err error) {
	if len(uri) == 0 {
		return time.Time{}, errors.New("libvirtd does not say where QEMU listens")
	}
	at, err := url.Parse(uri[0])
	if err != nil {
		return time.Time{}, err
	}
	sockets, err := openSockets(stream.Sockets, func() (net.Conn, error) { return d.dial(ctx, "tcp", at.Host) })
	if err != nil {
		return time.Time{}, err
	}
	return stream.Copy(ctx, sockets)
}

// transplant returns the definition of a running machine, with this host's files, disks and taps. All
// that the guest sees stays, also if another version of vcn has started it. qemu is the version of this host's QEMU.
func transplant(running, own string, qemu uint64) (string, error) {
	var m, here libvirtxml.Domain
	if err := errors.Join(m.Unmarshal(running), here.Unmarshal(own)); err != nil {
		return "", fmt.Errorf("read its definition: %w", err)
	}
	if m.UUID != here.UUID || m.OS == nil || m.Devices == nil ||
		len(m.Devices.Disks) != len(here.Devices.Disks) || len(m.Devices.Interfaces) != len(here.Devices.Interfaces) {
		return "", fmt.Errorf("%w: the machine that is sent is %q, or has other disks or cards", hostops.ErrInvalid, m.Name)
	}
	metadata, err := keepCPUModel(m.Metadata, here.Metadata)
	if err != nil {
		return "", err
	}
	m.Metadata, m.SecLabel = metadata, nil
	expectHTFlag(m.CPU, qemu)
	m.VCPU, m.CPUTune = here.VCPU, nil // other cores are dedicated here
	m.OS.Kernel, m.OS.Initrd, m.OS.Cmdline = here.OS.Kernel, here.OS.Initrd, here.OS.Cmdline
	m.Devices.Emulator, m.Devices.Consoles = "", nil
	m.Devices.Serials, m.Devices.Channels = here.Devices.Serials, here.Devices.Channels
	// Data disks go by their serial numbers: those that were plugged in have other places than after a start.
	ownDisks := map[[2]string]*libvirtxml.DomainDisk{}
	name := func(disk *libvirtxml.DomainDisk) [2]string {
		if disk.Serial != "" {
			return [2]string{"serial", disk.Serial}
		}
		return [2]string{"target", disk.Target.Dev}
	}
	for _, disk := range here.Devices.Disks {
		ownDisks[name(&disk)] = &disk
	}
	for i := range m.Devices.Disks {
		disk := &m.Devices.Disks[i]
		if disk.Target == nil || disk.Driver == nil || ownDisks[name(disk)] == nil {
			return "", fmt.Errorf("%w: disk %d of the machine that is sent is not known here", hostops.ErrInvalid, i)
		}
		// A disk that is raw over iSCSI may be an overlay on the host that stores it.
		ownDisk := ownDisks[name(disk)]
		disk.Source, disk.Auth = ownDisk.Source, nil
		disk.Driver.Type, disk.BackingStore = ownDisk.Driver.Type, ownDisk.BackingStore
		if disk.Source.Block == nil {
			disk.Driver.IO = ""
		}
	}
	for i, card := range here.Devices.Interfaces {
		m.Devices.Interfaces[i].Source, m.Devices.Interfaces[i].Target = card.Source, card.Target
	}
	return m.Marshal()
}

// Resume is hostops.Domains.
func (d *Driver) Resume(ctx context.Context, reservation, node string) error {
	return d.on(ctx, "resume", reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil || have == nil || have.seen.State != hostops.DomainPaused {
			return err
		}
		if err := c.DomainResume(have.dom); is(err, golibvirt.ErrOperationTimeout) {
			return fmt.Errorf("%w: %w", hostops.ErrBusy, err)
		} else if err != nil {
			return err
		}
		d.wg.Go(func() { d.setClock(have.dom, true) })
		return nil
	})
}
