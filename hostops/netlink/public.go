package netlink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

var _ hostops.Guards = (*Driver)(nil)

// publicTaps has the guards of the frontends' public taps.
type publicTaps struct {
	// closed drops all frames. It is nil without a public bridge, or if the kernel takes no guard.
	closed *guard

	mu     sync.Mutex
	guards map[hostops.PublicCard]*guard // of the cards of the last Bind
	byTap  map[string]*guard             // the same, by each name that a card's tap may have
}

// openPublic prepares the guards. The taps of running frontends keep theirs until the first Bind.
func (d *Driver) openPublic(u underlay) error {
	if d.cfg.PublicBridge == "" || d.can.guardWhy != "" {
		return nil
	}
	if u.name == d.cfg.PublicBridge {
		d.log.Warn("frontends share a network with the hosts' own traffic, and can reach the hosts' ports",
			"link", u.name, "next", "give the hosts' addresses a VLAN or a card of their own")
	}
	d.public.closed = newHostGuard()
	return d.public.closed.learn()
}

// Bind implements hostops.Guards. It also puts back guards that somebody has taken away.
func (d *Driver) Bind(ctx context.Context, cards []hostops.PublicCard) error {
	if d.public.closed == nil {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("guard public taps: %w", err)
	}
	var errs []error
	guards, byTap := map[hostops.PublicCard]*guard{}, map[string]*guard{}
	d.public.mu.Lock()
	for _, c := range cards {
		g, err := d.guardOf(c)
		if err != nil {
			errs = append(errs, fmt.Errorf("guard public tap: %w", err))
			continue
		}
		guards[c] = g
		for attempt := range hostops.TapAttempts {
			byTap[hostops.TapName(c.Node.Reservation, c.Node.Node, c.Node.Generation, hostops.PublicNIC, attempt)] = g
		}
	}
	d.public.guards, d.public.byTap = guards, byTap
	d.public.mu.Unlock()
	return errors.Join(append(errs, d.GuardTaps(d.cfg.PublicBridge))...)
}

// guardOf returns the guard of a card. The caller holds d.public.mu.
func (d *Driver) guardOf(c hostops.PublicCard) (*guard, error) {
	if g := d.public.guards[c]; g != nil {
		return g, nil
	}
	mac, address, err := c.Parse()
	if err != nil {
		return nil, err
	}
	ports := []int{dhcpServerPort, dhcpClientPort}
	if d.driver == VXLAN {
		ports = append(ports, d.cfg.Port)
	}
	g := newPublicGuard(mac, address, ports)
	return g, g.learn()
}

// GuardTaps guards the taps of nodes on a bridge, if that is the public one. Other bridges need nothing.
func (d *Driver) GuardTaps(bridge string) error {
	if d.public.closed == nil || bridge != d.cfg.PublicBridge {
		return nil
	}
	return inNetns(d.cfg.Netns, d.guardPublic)
}

func (d *Driver) guardPublic(h *nl.Handle) error {
	d.public.mu.Lock()
	defer d.public.mu.Unlock()
	bridge, err := link(h, d.cfg.PublicBridge)
	if err != nil || bridge == nil {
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
// node is powering off or migrating. Without such a guard it is closed.
func (p *publicTaps) guardTap(h *nl.Handle, tap nl.Link) error {
	if g := p.byTap[tap.Attrs().Name]; g != nil {
		return g.ensure(h, tap)
	}
	filters, _ := dump(func() ([]nl.Filter, error) { return h.FilterList(tap, nl.HANDLE_MIN_INGRESS) }) // none without a queue
	if slices.ContainsFunc(filters, func(f nl.Filter) bool {
		bpf, ok := f.(*nl.BpfFilter)
		return ok && strings.HasPrefix(bpf.Name, publicGuardPrefix)
	}) {
		return nil
	}
	return p.closed.ensure(h, tap)
}
