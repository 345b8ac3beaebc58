package fake

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"vcn/hostops"
)

type connections struct{ h *Host }

// Connections checks the taps and portals of the fake host's nodes; see DeleteBridge and CutStorage.
func (h *Host) Connections() hostops.Connections { return connections{h} }

func (c connections) TapFaults(ctx context.Context, taps []hostops.Tap) (map[hostops.Tap]hostops.TapFault, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c.h.mu.Lock()
	defer c.h.mu.Unlock()
	faults := map[hostops.Tap]hostops.TapFault{}
	for _, t := range taps {
		switch d, nic := c.h.findTap(t.Name); {
		case d == nil:
			faults[t] = hostops.TapFault{Detail: "its tap " + t.Name + " is missing"}
		case t.Bridge == c.h.noBridge:
			faults[t] = hostops.TapFault{Detail: "the bridge " + t.Bridge + " is missing"}
		case d.bridges[nic] != t.Bridge:
			faults[t] = hostops.TapFault{Detail: "its tap is not on the bridge " + t.Bridge, Loose: true}
		}
	}
	return faults, nil
}

func (c connections) Reattach(ctx context.Context, t hostops.Tap) error {
	if err := c.h.enter(ctx, "Connections", "Reattach", t.Name); err != nil {
		return err
	}
	c.h.mu.Lock()
	defer c.h.mu.Unlock()
	d, nic := c.h.findTap(t.Name)
	if d == nil || t.Bridge == c.h.noBridge {
		return fmt.Errorf("put tap %s on %s: %w", t.Name, t.Bridge, hostops.ErrNotFound)
	}
	_, bound := c.h.cards[hostops.LeasedNode{Reservation: d.spec.Reservation, Node: d.spec.Node, Generation: d.spec.Generation}]
	if nic == hostops.PublicNIC && !bound {
		return fmt.Errorf("put tap %s on %s: %w", t.Name, t.Bridge, hostops.ErrDenied)
	}
	d.bridges[nic] = t.Bridge
	return nil
}

func (c connections) PortalFaults(_ context.Context, portals []netip.AddrPort) map[netip.AddrPort]error {
	c.h.mu.Lock()
	defer c.h.mu.Unlock()
	faults := map[netip.AddrPort]error{}
	if c.h.storageCut {
		for _, portal := range portals {
			faults[portal] = errors.New("no route to host")
		}
	}
	return faults
}

// findTap returns the guest that has a tap, or nil; h.mu is held.
func (h *Host) findTap(name string) (d *domain, nic int) {
	for _, d := range h.domains {
		if nic := slices.Index(d.taps, name); nic >= 0 && d.up() {
			return d, nic
		}
	}
	return nil, 0
}

// isLoose reports whether a NIC of a node has lost its bridge; h.mu is held.
func (h *Host) isLoose(n hostops.LeasedNode, nic int) bool {
	d := h.domains[key(n.Reservation, n.Node)]
	return d != nil && nic < len(d.bridges) && d.bridges[nic] == ""
}

// DeleteBridge deletes a bridge, as ifdown does. The result makes it anew, without its taps.
func (h *Host) DeleteBridge(name string) (remake func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.noBridge = name
	for _, d := range h.domains {
		if nic := slices.Index(d.bridges, name); nic >= 0 {
			d.bridges[nic] = ""
		}
	}
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.noBridge = ""
	}
}
