package libvirt

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"sync"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/memstream"
	"vcn/internal/pause"
	"vcn/internal/precopy"
)

const (
	// soundEmulator is the first version of QEMU whose emulated processor marks every page that it writes
	// during a migration. Earlier ones miss the writes to a page that is still in their TLB after it was
	// copied, so their guests pause for the whole copy.
	soundEmulator = 9_000_000
	// sampleEvery is how often the old host looks at a copy.
	sampleEvery = 100 * time.Millisecond
	// abortPatience is how long QEMU may take to cancel a migration.
	abortPatience = 15 * time.Second
	pageBytes     = 4096
)

// errNotBegun says that QEMU has not connected its sockets, so the new host has been told nothing.
var errNotBegun = errors.New("QEMU has not begun to send")

// departure is one Send.
type departure struct {
	c          *conn
	dom        golibvirt.Domain
	definition string
	flags      golibvirt.DomainMigrateFlags
	d          *Driver
	stream     *memstream.Sender
	pilot      precopy.Pilot

	ranAt  time.Time // when the guest was last seen to run
	paused bool      // it was seen paused
}

// Send is hostops.Domains.
func (d *Driver) Send(ctx context.Context, reservation, node string, link hostops.Outgoing) (pausedAt time.Time, err error) {
	if d.xen() {
		return time.Time{}, errXen("migrate a node")
	}
	err = d.on(ctx, "send", reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil {
			return err
		}
		if have == nil || have.seen.State != hostops.DomainRunning {
			return fmt.Errorf("it does not run: %w", hostops.ErrNotFound)
		}
		p := &departure{c: c, dom: have.dom, flags: migrateFlags, d: d, pilot: precopy.Pilot{PauseMax: link.PauseMax}}
		if p.stream, err = memstream.NewSender(link); err != nil {
			return err
		}
		if err = p.run(ctx, have); err == nil || p.paused {
			pausedAt = p.ranAt
		}
		if err == nil {
			return p.stream.End(pausedAt)
		}
		p.stream.Fail(err)
		return err
	})
	return pausedAt, err
}

// run copies a machine, on several connections if both hosts have the same series of QEMU.
func (p *departure) run(ctx context.Context, have *found) error {
	d := p.d
	version, err := p.c.ConnectGetVersion()
	if err != nil {
		return err
	}
	if d.accel == facts.TCG && version < d.liveFrom {
		p.flags &^= golibvirt.MigrateLive
	}
	_, _, memoryKiB, _, _, err := p.c.DomainGetInfo(p.dom)
	if err != nil {
		return err
	}
	p.pilot.MemoryBytes = int64(memoryKiB) << 10
	_, definition, err := p.c.DomainMigrateBegin3Params(p.dom, nil, uint32(migrateFlags))
	if err != nil {
		return fmt.Errorf("begin: %w", err)
	}
	if p.definition, err = withActualCPU(definition, have.cpu); err != nil {
		return err
	}
	// The protocol of multifd has changed between series of QEMU, and not all of them read the older ones correctly.
	if streams := d.streams(p.pilot.MemoryBytes); streams > 1 && p.stream.Hypervisor/1000 == version/1000 {
		// For multifd QEMU connects by itself, which the host's confinement of it may forbid.
		if err = p.perform(ctx, 1+streams); !errors.Is(err, errNotBegun) {
			return err
		}
		d.log.Warn("cannot migrate on several connections, trying one", "domain", p.dom.Name, "err", err)
	}
	return p.perform(ctx, 1)
}

// perform has QEMU write to sockets beside libvirtd's own, and passes their streams on.
func (p *departure) perform(ctx context.Context, count int) error {
	path := filepath.Join(filepath.Dir(p.d.socket), hostops.Mark+"-"+rand.Text()[:8]) // no longer than libvirt-sock
	l, err := net.Listen("unix", path)
	if err != nil {
		return err
	}
	params, flags := withSockets(count, []golibvirt.TypedParam{param(golibvirt.MigrateParamURI, "unix://"+path)}, p.flags)
	performing, ended := context.WithCancel(ctx)
	copying, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	performed := make(chan error, 1)
	p.ranAt = time.Now()
	go func() {
		defer ended()
		_, err := p.c.DomainMigratePerform3Params(p.dom, nil, params, cookie(p.dom), flags)
		if l.Close(); err != nil {
			giveUp(nil) // a dead link would never take the rest
		}
		performed <- err
	}()
	sockets, err := openSockets(count, l.Accept)
	if err != nil {
		l.Close()
		return fmt.Errorf("%w: %w", errNotBegun, errors.Join(<-performed, err))
	}
	defer closeAll(sockets)
	var wg sync.WaitGroup
	wg.Go(func() { p.steer(performing, giveUp) })
	// Driver.Close waits for the abort, because the sockets close with vcnd.
	p.d.wg.Add(1)
	mayClose := sync.OnceFunc(p.d.wg.Done)
	copied := p.stream.Copy(copying, p.definition, sockets, func() {
		p.abort(sockets)
		mayClose()
	})
	mayClose()
	err = <-performed
	wg.Wait()
	if err != nil && p.paused {
		err = errors.Join(err, p.undoLatePause())
	}
	switch {
	case errors.Is(copied, precopy.ErrTooSlow):
		return copied // libvirt knows only that its sockets were closed
	case err != nil && errors.Is(copied, context.Canceled):
		return err
	}
	return errors.Join(err, copied)
}

// abort ends the migration, and libvirt resumes the guest. One socket is simply closed, which also reaches a QEMU that
// answers nothing. With multifd that could kill the guest: libvirt switches multifd off as soon as QEMU reports the
// failure, and QEMU before 11.0 crashes if it has not cleaned up by then. So it is asked to cancel, while it can still write.
func (p *departure) abort(sockets []io.ReadWriteCloser) {
	defer closeAll(sockets)
	if len(sockets) == 1 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), abortPatience) // also while vcnd stops
	defer cancel()
	context.AfterFunc(ctx, func() { closeAll(sockets) })
	var drains sync.WaitGroup
	defer drains.Wait()
	for _, socket := range sockets {
		drains.Go(func() { _, _ = io.Copy(io.Discard, socket) })
	}
	c, err := p.d.connect(ctx, 0)
	if err == nil {
		defer c.close()
		err = c.DomainAbortJob(p.dom)
	}
	if err != nil && !is(err, golibvirt.ErrOperationInvalid) { // the job has failed by itself
		p.d.log.Warn("cannot cancel a migration", "domain", p.dom.Name, "err", err)
	}
}

// steer samples the copy until ctx ends, and does what the pilot decides.
func (p *departure) steer(ctx context.Context, giveUp context.CancelCauseFunc) {
	// QEMU answers nothing while it writes the last part, so the bound cannot depend on samples.
	overdue := time.AfterFunc(time.Until(p.ranAt.Add(p.pilot.PauseMax)), func() { giveUp(p.pilot.Overdue()) })
	defer overdue.Stop()
	for began := time.Now(); pause.For(ctx, sampleEvery); {
		state, _, err := p.c.DomainGetState(p.dom, 0)
		if err != nil {
			continue // Perform fails for the same reason
		}
		if p.paused = p.paused || golibvirt.DomainState(state) == golibvirt.DomainPaused; !p.paused {
			p.ranAt = time.Now()
			overdue.Reset(p.pilot.PauseMax)
		}
		_, stats, err := p.c.DomainGetJobStats(p.dom, 0)
		if err != nil || len(stats) == 0 { // the job has just ended, or QEMU is busy
			continue
		}
		s := sampleOf(stats)
		s.Elapsed, s.Paused = time.Since(began), p.paused
		mustPause, err := p.pilot.Decide(s)
		if mustPause {
			p.paused, err = true, p.c.DomainSuspend(p.dom)
		}
		if err != nil {
			giveUp(err)
			return
		}
	}
}

// undoLatePause resumes a guest that steer has paused just after the migration had failed. libvirt takes that for the
// wish of an operator.
func (p *departure) undoLatePause() error {
	have, err := p.c.observe(p.dom)
	if err != nil || have == nil || !have.seen.Held {
		return err
	}
	return p.c.DomainResume(p.dom)
}

// sampleOf reads libvirt's statistics of a migration.
func sampleOf(stats []golibvirt.TypedParam) precopy.Sample {
	values := map[string]int64{}
	for _, stat := range stats {
		if n, ok := stat.Value.I.(uint64); ok {
			values[stat.Field] = int64(n)
		}
	}
	zeros := values[golibvirt.DomainJobMemoryConstant] * pageBytes
	return precopy.Sample{
		Pass:        int(values[golibvirt.DomainJobMemoryIteration]),
		CopiedBytes: values[golibvirt.DomainJobMemoryNormalBytes] + zeros, ZeroBytes: zeros,
		LeftBytes:           values[golibvirt.DomainJobMemoryRemaining],
		DirtyBytesPerSecond: values[golibvirt.DomainJobMemoryDirtyRate] * pageBytes,
	}
}

// openSockets opens QEMU's sockets one after the other, because QEMU 7.2 knows the main one by its place.
func openSockets(count int, open func() (net.Conn, error)) (sockets []io.ReadWriteCloser, err error) {
	for range count {
		socket, err := open()
		if err != nil {
			closeAll(sockets)
			return nil, err
		}
		sockets = append(sockets, socket)
	}
	return sockets, nil
}

func closeAll(sockets []io.ReadWriteCloser) {
	for _, socket := range sockets {
		socket.Close()
	}
}
