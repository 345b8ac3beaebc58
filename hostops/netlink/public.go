package netlink

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/cilium/ebpf"
	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

var _ hostops.Guards = (*Driver)(nil)

// publicTaps has the guards of the frontends' public taps.
type publicTaps struct {
	// cutOff drops all frames. It is nil on a host without frontends, or if the kernel takes no guard.
	cutOff   *guard
	canClose bool
	// hasHostAddress says that the address at which other hosts reach this one is on the public bridge.
	hasHostAddress bool

	mu      sync.Mutex
	byTap   map[string]*guard // of the cards of the last Bind, by each name that a card's tap may have
	allOpen bool              // the kernel has no table of demandGuards
}

// openPublic prepares the guards. The taps of running frontends keep theirs until the first Bind.
func (d *Driver) openPublic(h *nl.Handle) (err error) {
	if d.cfg.PublicBridge != "" {
		if d.public.hasHostAddress, err = linkHasAddress(h, d.cfg.PublicBridge, d.cfg.Local); err != nil {
			return err
		}
	}
	if len(d.publicBridges()) == 0 || d.can.guardWhy != "" {
		return nil
	}
	err = newPublicGuard([6]byte{}, [4]byte{}, nil, &hostops.Perimeter{}, nil).learn()
	if d.public.canClose = err == nil; err != nil {
		d.log.Warn("this gateway takes no closed clusters", "err", err)
	}
	d.public.cutOff = newHostGuard()
	return d.public.cutOff.learn()
}

// publicBridges returns the bridges that may have public taps of frontends.
func (d *Driver) publicBridges() []string {
	switch {
	case d.cfg.PublicBridge != "":
		return []string{d.cfg.PublicBridge, hostops.NATBridge}
	case d.cfg.Gateway:
		return []string{hostops.NATBridge}
	}
	return nil
}

// linkHasAddress reports whether the link with a name has an address. A link that does not exist has none.
func linkHasAddress(h *nl.Handle, name string, address netip.Addr) (bool, error) {
	l, err := link(h, name)
	if err != nil || l == nil {
		return false, err
	}
	all, err := dump(func() ([]nl.Addr, error) { return h.AddrList(l, nl.FAMILY_ALL) })
	if err != nil {
		return false, fmt.Errorf("read the addresses of %s: %w", name, err)
	}
	return slices.ContainsFunc(all, func(a nl.Addr) bool { return a.IP.Equal(address.AsSlice()) }), nil
}

// NoFrontends says why this host must take no new frontends, with the remedy. It is empty if it may take them.
func (d *Driver) NoFrontends() string {
	if !d.public.hasHostAddress {
		return ""
	}
	return "it takes no frontends, because its address is on the public bridge " + d.cfg.PublicBridge +
		", where they could reach the hosts' ports: give the hosts' addresses a VLAN or a NIC of their own, and restart vcnd"
}

// Bind implements hostops.Guards. It also puts back guards and rules of NAT that somebody has taken away.
func (d *Driver) Bind(ctx context.Context, cards []hostops.PublicCard) error {
	if len(d.publicBridges()) == 0 {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("guard public taps: %w", err)
	}
	d.public.mu.Lock()
	defer d.public.mu.Unlock()
	return inNetns(d.cfg.Netns, func(h *nl.Handle) error {
		var errs []error
		var closed []tapKey
		byTap := map[string]*guard{}
		nat := &natSetup{ensure: func(n hostops.NAT) ([]hostops.AddressRange, error) { return d.ensureNAT(h, n) }}
		for _, c := range cards {
			g, err := d.guardOf(c, nat)
			if err != nil {
				errs = append(errs, fmt.Errorf("guard public tap: %w", err))
				if g = nil; c.Closed != nil || c.NAT != nil { // the guard that it has may allow more
					g = d.public.cutOff
				}
			}
			for _, name := range publicTapNames(c.Node) {
				if byTap[name] = g; c.Closed != nil {
					closed = append(closed, tapKey{})
					copy(closed[len(closed)-1][:], name)
				}
			}
		}
		d.public.byTap = byTap
		errs = append(errs, d.guardPublic(h), d.keepNAT(h, nat))
		if len(closed) > 0 || !d.public.allOpen {
			err := demandGuards(hostops.Mark+"-"+d.cfg.Cluster+"-closed", closed)
			if d.public.allOpen = err == nil && len(closed) == 0; err != nil {
				errs = append(errs, fmt.Errorf("name the taps of closed clusters: %w", err))
			}
		}
		return errors.Join(errs...)
	})
}

func publicTapNames(n hostops.LeasedNode) (names [hostops.TapAttempts]string) {
	for attempt := range names {
		names[attempt] = hostops.TapName(n.Reservation, n.Node, n.Generation, hostops.PublicNIC, attempt)
	}
	return names
}

// guardOf returns the guard of a card. The caller holds d.public.mu, and is in the host's network namespace.
func (d *Driver) guardOf(c hostops.PublicCard, nat *natSetup) (*guard, error) {
	mac, address, err := c.Parse()
	if err == nil && c.NAT != nil {
		c.NAT, err = nat.complete(*c.NAT)
	}
	if err != nil || d.public.cutOff == nil && c.Closed == nil {
		return nil, err
	}
	if c.Closed != nil {
		c.Closed = &hostops.Perimeter{Reach: c.Closed.Reach, From: slices.Concat(hostSSH(address), c.Closed.From)}
	}
	source := fmt.Sprint(mac, address, c.Closed, c.NAT)
	if g := d.public.byTap[publicTapNames(c.Node)[0]]; g != nil && g.source == source {
		return g, nil
	}
	ports := []int{dhcpServerPort, dhcpClientPort}
	if d.driver == VXLAN {
		ports = append(ports, d.cfg.Port)
	}
	g := newPublicGuard(mac, address, ports, c.Closed, c.NAT)
	g.source = source
	return g, g.learn()
}

// GuardTaps guards the taps of nodes on a bridge, if that is a public one. Other bridges need nothing.
func (d *Driver) GuardTaps(bridge string) error {
	if !slices.Contains(d.publicBridges(), bridge) {
		return nil
	}
	d.public.mu.Lock()
	defer d.public.mu.Unlock()
	return inNetns(d.cfg.Netns, d.guardPublic)
}

// guardPublic guards all public taps. The caller holds d.public.mu.
func (d *Driver) guardPublic(h *nl.Handle) error {
	var errs []error
	for _, name := range d.publicBridges() {
		errs = append(errs, d.guardTapsOn(h, name))
	}
	return errors.Join(errs...)
}

func (d *Driver) guardTapsOn(h *nl.Handle, name string) error {
	bridge, err := link(h, name)
	if err != nil || bridge == nil || d.public.cutOff == nil {
		return err
	}
	taps, err := tapsOn(h, bridge)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range taps {
		if err := d.public.guardTap(h, t); err != nil {
			if _, readErr := h.LinkByIndex(t.Attrs().Index); !errors.As(readErr, &nl.LinkNotFoundError{}) {
				errs = append(errs, fmt.Errorf("guard public tap: %w", err))
			}
		}
	}
	return errors.Join(errs...)
}

// guardTap puts the guard of its card on a tap. A tap without a card keeps the public guard that it has: its
// node is powering off or migrating. Without such a guard it is cut off.
func (p *publicTaps) guardTap(h *nl.Handle, tap nl.Link) error {
	if g := p.byTap[tap.Attrs().Name]; g != nil {
		return g.ensure(h, tap)
	}
	if publicProgram(h, tap) != 0 {
		return nil
	}
	return p.cutOff.ensure(h, tap)
}

// publicProgram returns the public guard that a link has, or 0. The link may be nil.
func publicProgram(h *nl.Handle, l nl.Link) ebpf.ProgramID {
	if l == nil {
		return 0
	}
	filters, _ := dump(func() ([]nl.Filter, error) { return h.FilterList(l, nl.HANDLE_MIN_INGRESS) }) // none without a queue
	for _, f := range filters {
		if bpf, ok := f.(*nl.BpfFilter); ok && strings.HasPrefix(bpf.Name, publicGuardPrefix) {
			return ebpf.ProgramID(bpf.Id)
		}
	}
	return 0
}
