package fake

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
)

// domain is a guest: a state and the timer that makes it ready.
type domain struct {
	spec    hostops.DomainSpec
	seen    hostops.Domain
	foreign bool
	run     int     // which of the node's, among all hosts
	boot    int     // the run with which its kernel started
	frozen  *memory // while Send or Receive has left it paused
	churn   int64   // see RewriteMemory
	ready   *time.Timer
	asked   time.Time // when it was first asked to power off
	devices []int     // which attachment each disk was when it started; 0: none
	used    hostops.Meter
	cpu     CPU // that it has booted with, and the QEMU that it runs in
	mirrors []*mirror
	taps    []string
	bridges []string // that each tap is on; empty for none
	// life ends when the guest goes off: its programs end with it.
	life context.Context
	end  context.CancelFunc
}

func (d *domain) halt() {
	if d.ready != nil {
		d.ready.Stop()
		d.ready = nil
	}
}

func (d *domain) off(state hostops.DomainState, why string) {
	d.halt()
	if d.end != nil && state != hostops.DomainPaused {
		d.end()
	}
	d.seen.State, d.seen.Ready, d.seen.Detail = state, false, why
	d.seen.Blocked, d.seen.FailedDisks = false, nil
	if state != hostops.DomainPaused {
		d.frozen, d.seen.Sent, d.seen.Data, d.seen.Limits = nil, false, nil, hostops.DiskLimits{}
		d.mirrors, d.seen.Held = nil, false
	}
}

// block stops a guest on an I/O error of the disk at that place among its disks.
func (d *domain) block(at int) {
	d.off(hostops.DomainPaused, "stopped on an I/O error")
	d.seen.Blocked, d.seen.FailedDisks = true, []string{""}
	if at > 0 {
		d.seen.FailedDisks[0] = d.spec.Data[at-1].Serial
	}
}

// unblock lets a guest go on after an I/O error, unless a device that it holds is gone; h.mu is held.
func (h *Host) unblock(k string, d *domain) {
	if d.seen.Blocked && slices.Equal(d.devices, h.devicesOf(d.spec)) {
		d.seen.State, d.seen.Detail, d.seen.Blocked, d.seen.FailedDisks = hostops.DomainRunning, "", false, nil
		h.bootTimer(k, d)
		h.changed()
	}
}

// listed returns what List says of a guest.
func (d *domain) listed() hostops.Domain {
	seen := d.seen
	if !d.up() {
		return seen
	}
	seen.Taps = slices.Clone(d.taps)
	seen.Targets = map[string]netip.AddrPort{}
	for _, disk := range d.spec.Disks() {
		if disk.ISCSI != nil {
			seen.Targets[disk.ISCSI.IQN] = disk.ISCSI.Portal
		}
	}
	return seen
}

func (d *domain) up() bool {
	return d.seen.State == hostops.DomainRunning || d.seen.State == hostops.DomainPaused
}

func key(reservation, node string) string { return reservation + "/" + node }

// domains is one user's driver; its Close ends that user's watches, not the
// host.
type domains struct {
	h    *Host
	done chan struct{}
	once *sync.Once
}

func (f domains) Ensure(ctx context.Context, s hostops.DomainSpec) error {
	if err := s.Validate(); err != nil {
		return fmt.Errorf("ensure domain: %w", err)
	}
	k := key(s.Reservation, s.Node)
	if err := f.h.enter(ctx, "Domains", "Ensure", k); err != nil {
		return err
	}
	s = f.h.plainSpec(s)
	f.h.destroyOutdated(k, s.Generation)
	if err := f.login(s); err != nil {
		return fmt.Errorf("ensure domain %s: %w", k, err)
	}
	h := f.h
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.domains[k]
	switch {
	case d != nil && d.foreign:
		return fmt.Errorf("ensure domain %s: %w", k, hostops.ErrForeign)
	case d != nil && d.spec.Generation > s.Generation:
		return fmt.Errorf("ensure domain %s: generation %d, here is %d: %w", k, s.Generation, d.spec.Generation, hostops.ErrStale)
	case d != nil && d.up() && d.spec.Generation == s.Generation:
		if !allReady(d.mirrors) {
			h.unblock(k, d)
		}
		return nil
	case d != nil:
		d.off(hostops.DomainOff, "replaced")
	}
	if err := h.takeDevices(s); err != nil {
		return fmt.Errorf("ensure domain %s: %w", k, err)
	}
	d = h.define(s)
	d.run = h.cfg.Fabric.began(k, nil)
	d.boot = d.run
	h.bootTimer(k, d)
	h.changed()
	return nil
}

// define makes a running guest; h.mu is held.
func (h *Host) define(s hostops.DomainSpec) *domain {
	d := &domain{spec: s, seen: hostops.Domain{
		Reservation: s.Reservation, Node: s.Node, Generation: s.Generation,
		State: hostops.DomainRunning, Started: time.Now(), Data: dataOf(s), Limits: s.Limits,
	}, devices: h.devicesOf(s)}
	d.setCPU(h.cpu)
	for i, nic := range s.NICs {
		d.taps = append(d.taps, hostops.TapName(s.Reservation, s.Node, s.Generation, i, 0))
		d.bridges = append(d.bridges, nic.Bridge)
	}
	d.life, d.end = context.WithCancel(context.Background())
	h.domains[key(s.Reservation, s.Node)] = d
	return d
}

// login is what the guest's initiator does before the start: a refusal keeps
// the guest from starting, unless it is already up in this generation.
func (f domains) login(s hostops.DomainSpec) error {
	remote := false
	for _, d := range s.Disks() {
		if f.h.noDevice(d.Path) {
			return fmt.Errorf("open %s: %w", d.Path, hostops.ErrNotFound)
		}
		remote = remote || d.ISCSI != nil
	}
	if !remote || f.h.cfg.Fabric == nil {
		return nil
	}
	f.h.mu.Lock()
	d := f.h.domains[key(s.Reservation, s.Node)]
	running := d != nil && d.seen.State == hostops.DomainRunning && d.spec.Generation >= s.Generation
	f.h.mu.Unlock()
	if running || d != nil && d.foreign {
		return nil
	}
	for _, d := range s.Disks() {
		if d.ISCSI == nil {
			continue
		}
		if err := f.h.cfg.Fabric.login(*d.ISCSI); err != nil {
			return err
		}
	}
	return nil
}

// bootTimer makes d ready after the configured time, if it is still the guest
// of that name then; h.mu is held.
func (h *Host) bootTimer(k string, d *domain) {
	if h.cfg.ReadyAfter < 0 || h.closed {
		return
	}
	d.halt()
	var t *time.Timer
	t = time.AfterFunc(h.cfg.ReadyAfter, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.domains[k] != d || d.ready != t || d.seen.State != hostops.DomainRunning {
			return
		}
		d.seen.Ready = true
		h.changed()
	})
	d.ready = t
}

func (f domains) Shutdown(ctx context.Context, reservation, node string, wait time.Duration) (hostops.DomainState, error) {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Shutdown", k); err != nil {
		return "", err
	}
	h := f.h
	h.mu.Lock()
	d := h.domains[k]
	switch {
	case d == nil:
		h.mu.Unlock()
		return hostops.DomainOff, nil
	case d.foreign:
		h.mu.Unlock()
		return "", fmt.Errorf("shut down domain %s: %w", k, hostops.ErrForeign)
	case d.seen.State != hostops.DomainRunning:
		defer h.mu.Unlock()
		return d.seen.State, nil
	}
	if d.asked.IsZero() {
		d.asked = time.Now()
	}
	left := h.cfg.StopAfter - time.Since(d.asked)
	obeys := h.cfg.StopAfter >= 0 && left <= wait
	h.mu.Unlock()
	if obeys {
		wait = max(left, 0)
	}
	if !pause.For(ctx, wait) {
		return "", fmt.Errorf("shut down domain %s: %w", k, ctx.Err())
	}
	if obeys {
		h.powerDown(k, d, "powered off")
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return d.seen.State, nil
}

func (f domains) Stop(ctx context.Context, reservation, node string) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Stop", k); err != nil {
		return err
	}
	f.h.mu.Lock()
	d := f.h.domains[k]
	f.h.mu.Unlock()
	if d != nil && d.foreign {
		return fmt.Errorf("stop domain %s: %w", k, hostops.ErrForeign)
	} else if d != nil {
		f.h.powerDown(k, d, "destroyed")
	}
	return nil
}

// powerDown ends a guest and its sessions, if it is up and still the guest of that name.
func (h *Host) powerDown(k string, d *domain, why string) {
	h.mu.Lock()
	ends := h.domains[k] == d && d.up()
	if ends {
		d.off(hostops.DomainOff, why)
		h.changed()
	}
	h.mu.Unlock()
	if ends {
		h.cfg.Fabric.logout(d.spec)
	}
}

func (f domains) Remove(ctx context.Context, reservation, node string) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Remove", k); err != nil {
		return err
	}
	h := f.h
	h.mu.Lock()
	d := h.domains[k]
	if d == nil {
		h.mu.Unlock()
		return nil
	}
	if d.foreign {
		h.mu.Unlock()
		return fmt.Errorf("remove domain %s: %w", k, hostops.ErrForeign)
	}
	d.off(hostops.DomainOff, "removed")
	delete(h.domains, k)
	h.changed()
	h.mu.Unlock()
	h.cfg.Fabric.logout(d.spec)
	return nil
}

func (f domains) List(ctx context.Context) ([]hostops.Domain, error) {
	if err := f.h.enter(ctx, "Domains", "List", ""); err != nil {
		return nil, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	var out []hostops.Domain
	for _, k := range slices.Sorted(maps.Keys(f.h.domains)) {
		if d := f.h.domains[k]; !d.foreign {
			out = append(out, d.listed())
		}
	}
	return out, nil
}

func (f domains) Watch(ctx context.Context) <-chan struct{} {
	h := f.h
	in, out := make(chan struct{}, 1), make(chan struct{}, 1)
	in <- struct{}{} // the first look is always due
	h.mu.Lock()
	h.watchers[in] = struct{}{}
	h.mu.Unlock()
	go func() {
		defer close(out)
		defer func() {
			h.mu.Lock()
			delete(h.watchers, in)
			h.mu.Unlock()
		}()
		for {
			select {
			case <-ctx.Done():
				return
			case <-f.done:
				return
			case <-h.done:
				return
			case <-in:
			}
			pause.Wake(out)
		}
	}()
	return out
}

func (f domains) Close() error {
	f.once.Do(func() { close(f.done) })
	return nil
}

// testGuests fails only by the host's faults.
type testGuests struct{ h *Host }

// TestGuests returns the driver that proves that the host can run guests.
func (h *Host) TestGuests() hostops.TestGuests { return testGuests{h} }

func (f testGuests) RunTestGuest(ctx context.Context) error {
	return f.h.enter(ctx, "TestGuests", "RunTestGuest", "")
}

// PowerOff lets a guest switch itself off.
func (h *Host) PowerOff(reservation, node string) {
	h.end(reservation, node, hostops.DomainOff, "powered off by the guest")
}

// Crash lets a guest's hypervisor process die.
func (h *Host) Crash(reservation, node string) {
	h.end(reservation, node, hostops.DomainCrashed, "crashed")
}

// Pause stops a guest as an I/O error on its disk does.
func (h *Host) Pause(reservation, node string) { h.PauseOn(reservation, node, "") }

// PauseOn stops a running guest as an I/O error on a volume does. What is none of its data volumes is its own disk.
func (h *Host) PauseOn(reservation, node, volume string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[key(reservation, node)]; d != nil && d.seen.State == hostops.DomainRunning {
		d.block(d.diskOf(volume))
		h.changed()
	}
}

func (h *Host) end(reservation, node string, state hostops.DomainState, why string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[key(reservation, node)]; d != nil {
		d.off(state, why)
		h.changed()
	}
}

// AddForeignDomain puts a virtual machine of somebody else where that node
// would be.
func (h *Host) AddForeignDomain(reservation, node string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.domains[key(reservation, node)] = &domain{foreign: true, seen: hostops.Domain{State: hostops.DomainRunning}}
}

// Spec returns what a domain was last started with.
func (h *Host) Spec(reservation, node string) (hostops.DomainSpec, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.domains[key(reservation, node)]
	if d == nil || d.foreign {
		return hostops.DomainSpec{}, false
	}
	return d.spec, true
}

// Reboot is a power failure: guests, networks and exports are gone, volumes
// and images stay.
func (h *Host) Reboot() {
	h.mu.Lock()
	for _, d := range h.domains {
		d.off(hostops.DomainOff, "the host restarted")
	}
	clear(h.networks)
	clear(h.exports)
	for volume, is := range h.cached {
		if is {
			h.records[volume] = damaged
		}
	}
	clear(h.cached)
	h.loseSessions()
	h.changed()
	h.mu.Unlock()
	h.cfg.Fabric.settle()
}

// destroyOutdated ends an earlier generation of a node. As with libvirt, that happens also if the new one cannot start.
func (h *Host) destroyOutdated(k string, generation uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.domains[k]
	if d == nil || d.foreign {
		return
	}
	if d.up() && d.spec.Generation < generation {
		d.off(hostops.DomainOff, "replaced")
		h.changed()
	}
}
