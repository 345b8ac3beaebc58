package libvirt

import (
	"context"
	"crypto/rand"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"path/filepath"

	golibvirt "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// Each host drives its own half of libvirt's migration protocol, so no libvirtd listens on a network.
// The old host does Begin and Perform, the new one Prepare and Finish. Nobody calls Confirm: it would
// end or resume the old process, and that is the caller's decision.

const (
	// migrateFlags: the guest is slowed down if it writes its memory faster than that is copied. libvirt
	// calls a migration unsafe unless it can see that both hosts have the same disk.
	migrateFlags = golibvirt.MigrateLive | golibvirt.MigratePaused | golibvirt.MigrateAutoConverge |
		golibvirt.MigrateAbortOnError | golibvirt.MigrateUnsafe
	// soundEmulator is the first version of QEMU whose emulated processor marks every page that it writes
	// during a migration. Earlier ones lose some writes, so their guests pause for the whole copy.
	soundEmulator = 9_000_000
	frameBytes    = 256 << 10
)

// frame is one part of the output of Send: first the definition, then QEMU's own stream, then Paused.
type frame struct {
	Definition string
	Memory     []byte
	// Paused says that the old process has stopped for good. QEMU's stream can be whole without that,
	// because libvirt resumes a guest after any error.
	Paused bool
}

// Send is hostops.Domains.
func (d *Driver) Send(ctx context.Context, reservation, node string, memory io.Writer, answers io.Reader) error {
	if d.xen() {
		return errXen("migrate a node")
	}
	return d.on(ctx, "send", reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil {
			return err
		}
		if have == nil || have.seen.State != hostops.DomainRunning {
			return fmt.Errorf("it does not run: %w", hostops.ErrNotFound)
		}
		_, definition, err := c.DomainMigrateBegin3Params(have.dom, nil, uint32(migrateFlags))
		if err != nil {
			return fmt.Errorf("begin: %w", err)
		}
		if definition, err = withActualCPU(definition, have.cpu); err != nil {
			return err
		}
		out := gob.NewEncoder(memory)
		if err := out.Encode(frame{Definition: definition}); err != nil {
			return err
		}
		if err := d.perform(ctx, c, have.dom, out, answers); err != nil {
			return err
		}
		return out.Encode(frame{Paused: true})
	})
}

// perform has QEMU write its stream to a socket beside libvirtd's own, and passes the stream on.
func (d *Driver) perform(ctx context.Context, c *conn, dom golibvirt.Domain, out *gob.Encoder, answers io.Reader) error {
	version, err := c.ConnectGetVersion()
	if err != nil {
		return err
	}
	flags := migrateFlags
	if d.accel == facts.TCG && version < soundEmulator {
		flags &^= golibvirt.MigrateLive
	}
	path := filepath.Join(filepath.Dir(d.socket), hostops.Mark+"-"+rand.Text()[:8]) // no longer than libvirt-sock
	l, err := net.Listen("unix", path)
	if err != nil {
		return err
	}
	passed := make(chan error, 1)
	go func() { passed <- passOn(ctx, l, out, answers) }()
	_, err = c.DomainMigratePerform3Params(dom, nil, []golibvirt.TypedParam{param(golibvirt.MigrateParamURI, "unix://"+path)}, cookie(dom), flags)
	l.Close()
	return errors.Join(err, <-passed)
}

// passOn copies the stream of the first connection. QEMU gives a migration up when that is closed early.
func passOn(ctx context.Context, l net.Listener, out *gob.Encoder, answers io.Reader) error {
	qemu, err := l.Accept()
	if err != nil {
		return err
	}
	defer qemu.Close()
	defer context.AfterFunc(ctx, func() { qemu.Close() })()
	go func() { // ends with the answers, which the caller closes at the latest
		_, _ = io.Copy(qemu, answers)
		_ = qemu.(*net.UnixConn).CloseWrite()
	}()
	for b := make([]byte, frameBytes); ; {
		n, err := qemu.Read(b)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := out.Encode(frame{Memory: b[:n]}); err != nil {
			return err
		}
	}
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
func (d *Driver) Receive(ctx context.Context, s hostops.DomainSpec, memory io.Reader, answers io.WriteCloser) error {
	if d.xen() {
		return errXen("migrate a node")
	}
	if err := s.Validate(); err != nil {
		return fmt.Errorf("receive domain: %w", err)
	}
	return d.on(ctx, "receive", s.Reservation, s.Node, func(c *conn) error {
		if have, err := c.find(s.Reservation, s.Node); err != nil {
			return err
		} else if have != nil && have.active {
			return fmt.Errorf("generation %d is here: %w", have.seen.Generation, hostops.ErrBusy)
		}
		in := gob.NewDecoder(memory)
		var first frame
		if err := in.Decode(&first); err != nil {
			return fmt.Errorf("read its definition: %w", err)
		}
		return d.start(c, s, true, func(dom golibvirt.Domain, own string) error {
			definition, err := transplant(first.Definition, own)
			if err != nil {
				return err
			}
			if err := d.arrive(ctx, c, dom, definition, in, answers); err != nil {
				return errors.Join(err, c.destroy(dom))
			}
			return nil
		})
	})
}

// arrive starts a process that waits for a memory, and feeds it. libvirtd ends that process if the
// connection breaks before the memory is whole.
func (d *Driver) arrive(ctx context.Context, c *conn, dom golibvirt.Domain, definition string, in *gob.Decoder, answers io.WriteCloser) error {
	// A port on the loopback, because AppArmor lets QEMU make no socket at a path that is known beforehand.
	params := []golibvirt.TypedParam{
		param(golibvirt.MigrateParamDestName, dom.Name), param(golibvirt.MigrateParamDestXML, definition),
		param(golibvirt.MigrateParamURI, "tcp://127.0.0.1"), param(golibvirt.MigrateParamListenAddress, "127.0.0.1"),
	}
	_, uri, err := c.DomainMigratePrepare3Params(params, cookie(dom), uint32(migrateFlags))
	if err != nil {
		return err
	}
	fed := d.feed(ctx, uri, in, answers)
	cancelled := int32(0)
	if fed != nil {
		cancelled = 1
	}
	_, _, err = c.DomainMigrateFinish3Params(params, cookie(dom), uint32(migrateFlags), cancelled)
	return errors.Join(fed, err)
}

// feed copies the memory to the process that listens at uri, until the old host says that it has paused.
func (d *Driver) feed(ctx context.Context, uri golibvirt.OptString, in *gob.Decoder, answers io.WriteCloser) error {
	if len(uri) == 0 {
		return errors.New("libvirtd does not say where QEMU listens")
	}
	at, err := url.Parse(uri[0])
	if err != nil {
		return err
	}
	qemu, err := d.dial(ctx, "tcp", at.Host)
	if err != nil {
		return err
	}
	defer qemu.Close()
	defer context.AfterFunc(ctx, func() { qemu.Close() })()
	go func() {
		// The old process would wait for ever for the last answer of one that has died.
		_, _ = io.Copy(answers, qemu)
		answers.Close()
	}()
	for b := make([]byte, 0, frameBytes); ; {
		f := frame{Memory: b}
		if err := in.Decode(&f); err != nil {
			return fmt.Errorf("read its memory: %w", err)
		}
		if f.Paused {
			return nil
		}
		if _, err := qemu.Write(f.Memory); err != nil {
			return err
		}
	}
}

// transplant returns the definition of a running machine, with this host's files, disks and taps. All
// that the guest sees stays, also if another version of vcn has started it.
func transplant(running, own string) (string, error) {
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
