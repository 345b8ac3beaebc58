package libvirt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/internal/claims"
	"vcn/internal/pause"
	"vcn/internal/precopy"
	"vcn/internal/vcpu"
)

const (
	defaultSocket = "/run/libvirt/libvirt-sock"
	socketMax     = 107 // sun_path without its final zero
	stopPoll      = 200 * time.Millisecond
	// agentPatience bounds asking a guest agent that may have gone silent.
	agentPatience = 6 * time.Second
)

// Driver runs nodes as libvirt domains. It is safe for concurrent use; calls
// for one node follow each other.
type Driver struct {
	socket  string
	uri     string
	cluster string
	accel   string
	passCPU bool
	tscKHz  int64
	log     *slog.Logger
	plugged func(bridge string) error
	now     func() time.Time
	dial    func(ctx context.Context, network, address string) (net.Conn, error) // on libvirtd's loopback

	streams  func(memoryBytes int64) int // of a migration
	liveFrom uint64                      // the first version of QEMU whose emulated guests run while they migrate

	life context.Context // ends with Close
	end  context.CancelFunc
	wg   sync.WaitGroup

	claims claims.Set    // by node
	clocks claims.Set    // by domain
	agents chan struct{} // taken by exchanges with guest agents

	consoles consoles // under Xen

	offer  atomic.Pointer[vcpu.Offer] // as last read
	sysctl string                     // where /proc/sys is

	sys      string       // where sysfs is
	pins     sync.RWMutex // see arrange
	allFloat atomic.Bool  // no machine is dedicated, or kept off cores that one has had, for sure
	starting cellClaims
}

var _ hostops.Domains = (*Driver)(nil)

// New makes a driver. It does not connect: libvirtd may start later, and each
// call connects anew.
func New(c Config) (*Driver, error) {
	if c.Socket == "" {
		c.Socket = defaultSocket
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if len(c.Socket) > socketMax {
		return nil, fmt.Errorf("drive libvirt: socket path %s has %d bytes, at most %d work", c.Socket, len(c.Socket), socketMax)
	}
	accel, _, err := facts.Accel(facts.Config{Accel: c.Accel})
	if err != nil {
		return nil, fmt.Errorf("drive libvirt: %w", err)
	}
	if c.URI == "" && accel == facts.Xen {
		c.URI = xenURI
	}
	d := &Driver{
		socket: c.Socket, uri: cmp.Or(c.URI, string(golibvirt.QEMUSystem)), consoles: consoles{byID: map[int32]*console{}}, cluster: c.Cluster, accel: accel, log: c.Log, plugged: c.Plugged, now: time.Now, sys: "/sys",
		agents: make(chan struct{}, agentCallsMax), dial: (&net.Dialer{}).DialContext, sysctl: "/proc/sys", passCPU: c.PassCPU,
		starting: cellClaims{byID: map[uuid.UUID]footprint{}},
		streams:  func(memoryBytes int64) int { return precopy.Streams(memoryBytes, c.Multifd) }, liveFrom: soundEmulator,
	}
	if accel == facts.TCG {
		d.tscKHz = facts.TSCKHz()
	}
	d.life, d.end = context.WithCancel(context.Background())
	return d, nil
}

// Close ends the watchers and any call that still waits. Guests go on.
func (d *Driver) Close() error {
	d.end()
	d.wg.Wait()
	return nil
}

// on runs one operation on one node.
func (d *Driver) on(ctx context.Context, verb, reservation, node string, do func(*conn) error) error {
	if err := hostops.CheckNode(reservation, node); err != nil {
		return fmt.Errorf("%s domain: %w", verb, err)
	}
	key := reservation + "/" + node
	release, err := d.claims.Claim(ctx, key)
	if err != nil {
		return fmt.Errorf("%s domain %s: %w", verb, key, err)
	}
	defer release()
	if err := d.with(ctx, do); err != nil {
		return fmt.Errorf("%s domain %s: %w", verb, key, err)
	}
	return nil
}

// Ensure is hostops.Domains. Errors: hostops.ErrInvalid, ErrForeign, ErrStale,
// ErrBusy (an older generation's process cannot be ended).
func (d *Driver) Ensure(ctx context.Context, s hostops.DomainSpec) error {
	if err := s.Validate(); err != nil {
		return fmt.Errorf("ensure domain: %w", err)
	}
	return d.on(ctx, "ensure", s.Reservation, s.Node, func(c *conn) error {
		have, err := c.find(s.Reservation, s.Node)
		if err != nil {
			return err
		}
		if have != nil && have.seen.Generation > s.Generation {
			return fmt.Errorf("generation %d, here is %d: %w", s.Generation, have.seen.Generation, hostops.ErrStale)
		}
		if have != nil && have.active {
			if have.seen.Generation == s.Generation {
				return c.goOn(have)
			}
			if err := c.destroy(have.dom); err != nil {
				return err
			}
		}
		return d.start(c, s, false, func(dom golibvirt.Domain, _ string) error {
			_, err := c.DomainCreateWithFlags(dom, 0)
			return err
		})
	})
}

// goOn lets a domain that stopped on an I/O error try again. With mirrors that are ready it may be held:
// libvirt keeps the first reason of a pause.
func (c *conn) goOn(have *found) error {
	if !have.seen.Blocked || have.mirrorsReady() {
		return nil
	}
	err := c.DomainResume(have.dom)
	if is(err, golibvirt.ErrOperationInvalid) {
		return nil // it runs again, or has ended; the next look tells
	}
	return err
}

// start defines the domain anew and has launch start its process. slow says that this may take hours.
func (d *Driver) start(c *conn, s hostops.DomainSpec, slow bool, launch func(dom golibvirt.Domain, definition string) error) error {
	if err := c.setSecrets(s); err != nil {
		return err
	}
	if s.ConsolePath != "" {
		if err := os.MkdirAll(filepath.Dir(s.ConsolePath), 0o700); err != nil {
			return fmt.Errorf("make console directory: %w", err)
		}
	}
	sum, err := digest(s, d.accel)
	if err != nil {
		return err
	}
	in := input{DomainSpec: s, accel: d.accel, tscKHz: d.tscKHz, meta: meta{
		Cluster: d.cluster, Reservation: s.Reservation, Node: s.Node, Generation: s.Generation, Digest: sum,
		Started: d.now().UTC().Format(time.RFC3339Nano),
	}}
	if d.xen() {
		return d.startXen(c, in, launch)
	}
	d.chooseCPU(c, &in)
	d.reserveAIO(s.Disks()...)
	defer d.starting.forget(domainUUID(s.Reservation, s.Node))
	done, err := d.arrange(c, &in)
	if err != nil {
		return err
	}
	if slow { // dedicated machines start meanwhile
		err, done = done(), func() error { return d.reconfine(c) }
	}
	if err == nil {
		err = d.define(c, in, launch)
	}
	return errors.Join(err, done())
}

// define tries the names of taps until the machine starts.
func (d *Driver) define(c *conn, in input, launch func(dom golibvirt.Domain, definition string) error) error {
	s := in.DomainSpec
	for in.attempt = range hostops.TapAttempts {
		text, err := buildXML(in)
		if err != nil {
			return err
		}
		dom, err := c.DomainDefineXMLFlags(text, golibvirt.DomainDefineValidate)
		if err != nil {
			return fmt.Errorf("define: %w", err)
		}
		if err = launch(dom, text); err == nil {
			d.quietTaps(in)
			return d.tellPlugged(c, dom, s.NICs)
		}
		if !tapTaken(err, in) {
			return fmt.Errorf("start: %w", err)
		}
		if slices.ContainsFunc(s.Disks(), func(d hostops.Disk) bool { return d.ISCSI != nil || d.RBD != nil }) {
			// Whoever holds it may be this very node, out of libvirt's sight. QEMU's
			// lock keeps two from one file, nothing keeps them from one export.
			return fmt.Errorf("start: %w: another process holds the node's tap, and may use its disk: end it, or take a new generation: %v", hostops.ErrBusy, err)
		}
		d.log.Warn("tap is still held by another process, try another name", "node", s.Node, "err", err)
	}
	return fmt.Errorf("start: %d tap names are taken: %w", hostops.TapAttempts, hostops.ErrBusy)
}

// tellPlugged calls Config.Plugged, and ends the machine if that fails.
func (d *Driver) tellPlugged(c *conn, dom golibvirt.Domain, nics []hostops.NIC) error {
	if d.plugged == nil {
		return nil
	}
	for _, n := range nics {
		if err := d.plugged(n.Bridge); err != nil {
			return errors.Join(err, c.destroy(dom))
		}
	}
	return nil
}

// quietTaps keeps the host from speaking IPv6 to the guest on its own account:
// a tap that is up announces itself. It is a courtesy, and libvirtd may live in
// another network namespace than we, so a failure is only logged.
func (d *Driver) quietTaps(in input) {
	for i := range in.NICs {
		tap := hostops.TapName(in.Reservation, in.Node, in.Generation, i, in.attempt)
		err := os.WriteFile("/proc/sys/net/ipv6/conf/"+tap+"/disable_ipv6", []byte("1"), 0)
		if err != nil {
			d.log.Debug("switch off IPv6 of a tap", "tap", tap, "err", err)
		}
	}
}

// tapTaken tells whether a start failed because a process that libvirtd knows
// nothing of still holds one of the taps. libvirt has no code of its own for
// it; its message names the tap.
func tapTaken(err error, in input) bool {
	if !is(err, golibvirt.ErrSystemError, golibvirt.ErrOperationInvalid) {
		return false
	}
	for i := range in.NICs {
		if strings.Contains(err.Error(), hostops.TapName(in.Reservation, in.Node, in.Generation, i, in.attempt)) {
			return true
		}
	}
	return false
}

// setSecrets tells libvirtd the CHAP secrets of all disks.
func (c *conn) setSecrets(s hostops.DomainSpec) error {
	if err := c.setSecret(s, s.Disk, ""); err != nil {
		return err
	}
	for _, d := range s.Data {
		if err := c.setSecret(s, d.Disk, d.Serial); err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) setSecret(s hostops.DomainSpec, d hostops.Disk, serial string) error {
	var value []byte
	switch {
	case d.RBD != nil:
		serial, value = serial+cephSecret, d.RBD.Key
	case d.ISCSI != nil && d.ISCSI.User != "":
		value = []byte(d.ISCSI.Secret)
	default:
		return nil
	}
	text, err := buildSecret(s, serial)
	if err != nil {
		return err
	}
	sec, err := c.SecretDefineXML(text, 0)
	if err != nil {
		return fmt.Errorf("define secret: %w", err)
	}
	if err := c.SecretSetValue(sec, value, 0); err != nil {
		return fmt.Errorf("set secret: %w", err)
	}
	return nil
}

// forgetSecrets undefines the secrets of all disks that a node has had.
func (c *conn) forgetSecrets(reservation, node string) error {
	all, _, err := c.ConnectListAllSecrets(1, 0)
	if err != nil {
		return fmt.Errorf("list secrets: %w", err)
	}
	own := secretUsage(reservation, node, "")
	for _, sec := range all {
		if sec.UsageID != own && !strings.HasPrefix(sec.UsageID, own+"/") {
			continue
		}
		if err := c.SecretUndefine(sec); err != nil && !is(err, golibvirt.ErrNoSecret) {
			return fmt.Errorf("forget secret: %w", err)
		}
	}
	return nil
}

// destroy ends the process. That it has ended already is success.
func (c *conn) destroy(dom golibvirt.Domain) error {
	err := c.DomainDestroyFlags(dom, 0)
	switch {
	case err == nil, is(err, golibvirt.ErrOperationInvalid, golibvirt.ErrNoDomain):
		return nil
	case is(err, golibvirt.ErrSystemError):
		// The process does not die: it waits in the kernel, for a disk mostly.
		return fmt.Errorf("destroy: %w: %w", hostops.ErrBusy, err)
	}
	return fmt.Errorf("destroy: %w", err)
}

// Stop is hostops.Domains.
func (d *Driver) Stop(ctx context.Context, reservation, node string) error {
	return d.on(ctx, "stop", reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil || have == nil || !have.active {
			return err
		}
		return c.destroy(have.dom)
	})
}

// Shutdown is hostops.Domains.
func (d *Driver) Shutdown(ctx context.Context, reservation, node string, wait time.Duration) (hostops.DomainState, error) {
	state := hostops.DomainOff
	err := d.on(ctx, "shut down", reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil || have == nil {
			return err
		}
		if state = have.seen.State; state == hostops.DomainRunning {
			ctx, cancel := context.WithCancel(ctx) // a late request must not reach the machine's next start
			defer cancel()
			d.askToPowerOff(ctx, c, have)
			state, err = c.awaitPowerOff(ctx, have.dom, wait)
		}
		return err
	})
	return state, err
}

// askToPowerOff asks the guest through its agent if it has one, and by the power button in any case.
func (d *Driver) askToPowerOff(ctx context.Context, c *conn, have *found) {
	if have.seen.Ready && !have.noAgent && !d.xen() {
		d.wg.Go(func() {
			// The call waits for the agent's answer, so it has a connection of
			// its own; the answer does not matter.
			ctx, cancel := context.WithTimeout(ctx, agentPatience)
			defer cancel()
			err := d.with(ctx, func(c *conn) error {
				return c.DomainShutdownFlags(have.dom, golibvirt.DomainShutdownGuestAgent)
			})
			d.log.Debug("asked the guest agent to power off", "domain", have.dom.Name, "err", err)
		})
	}
	if err := c.pressPowerButton(have.dom); err != nil && !is(err, golibvirt.ErrOperationInvalid, golibvirt.ErrNoDomain) {
		d.log.Warn("power button failed", "domain", have.dom.Name, "err", err)
	}
}

// awaitPowerOff returns the state of a machine as soon as it has no process, or after wait. A guest that is paused
// meanwhile may be on its way off.
func (c *conn) awaitPowerOff(ctx context.Context, dom golibvirt.Domain, wait time.Duration) (hostops.DomainState, error) {
	for end := time.Now().Add(wait); ; {
		number, reason, err := c.DomainGetState(dom, 0)
		if is(err, golibvirt.ErrNoDomain) {
			return hostops.DomainOff, nil
		} else if err != nil {
			return "", err
		}
		state, _, active := readState(golibvirt.DomainState(number), reason)
		if !active || time.Now().After(end) {
			return state, nil
		}
		if !pause.For(ctx, stopPoll) {
			return "", ctx.Err()
		}
	}
}

func (c *conn) pressPowerButton(dom golibvirt.Domain) error {
	if c.xen {
		return askPowerOff(dom.ID)
	}
	return c.DomainShutdownFlags(dom, golibvirt.DomainShutdownAcpiPowerBtn)
}

// Remove is hostops.Domains.
func (d *Driver) Remove(ctx context.Context, reservation, node string) error {
	return d.on(ctx, "remove", reservation, node, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err != nil {
			return err
		}
		if have != nil {
			if have.active {
				if err := c.destroy(have.dom); err != nil {
					return err
				}
			}
			flags := golibvirt.DomainUndefineManagedSave | golibvirt.DomainUndefineSnapshotsMetadata |
				golibvirt.DomainUndefineCheckpointsMetadata | golibvirt.DomainUndefineNvram
			if c.xen {
				flags = golibvirt.DomainUndefineManagedSave
			}
			if err := c.DomainUndefineFlags(have.dom, flags); err != nil && !is(err, golibvirt.ErrNoDomain) {
				return fmt.Errorf("undefine: %w", err)
			}
		}
		if have != nil && len(have.pinned) > 0 {
			err = d.reconfine(c) // the others get its cores
		} else if c.xen {
			err = os.RemoveAll(xenDir(reservation, node))
		}
		return errors.Join(err, c.forgetSecrets(reservation, node))
	})
}
