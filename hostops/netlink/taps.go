package netlink

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

var _ hostops.Connections = (*Driver)(nil)

// TapFaults implements hostops.Connections.
func (d *Driver) TapFaults(ctx context.Context, taps []hostops.Tap) (map[hostops.Tap]hostops.TapFault, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("look at taps: %w", err)
	}
	byName := map[string]nl.Link{}
	noUplink := ""
	err := inNetns(d.cfg.Netns, func(h *nl.Handle) error {
		links, err := dump(h.LinkList)
		if err != nil {
			return err
		}
		for _, l := range links {
			byName[l.Attrs().Name] = l
		}
		if public := byName[d.cfg.PublicBridge]; public != nil {
			noUplink, err = uplinkFault(h, public, links)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("look at taps: %w", err)
	}
	faults := map[hostops.Tap]hostops.TapFault{}
	for _, t := range taps {
		switch tap, bridge := byName[t.Name], byName[t.Bridge]; {
		case tap == nil:
			faults[t] = hostops.TapFault{Detail: "its tap " + t.Name + " is missing; restart the node"}
		case bridge == nil:
			faults[t] = hostops.TapFault{Detail: "the bridge " + t.Bridge + " is missing"}
		case !isUp(bridge):
			faults[t] = hostops.TapFault{Detail: "the bridge " + t.Bridge + " is down"}
		case tap.Attrs().MasterIndex != bridge.Attrs().Index:
			faults[t] = hostops.TapFault{Detail: "its tap is not on the bridge " + t.Bridge, Loose: true}
		case !isUp(tap):
			faults[t] = hostops.TapFault{Detail: "its tap on the bridge " + t.Bridge + " is down", Loose: true}
		case t.Bridge == d.cfg.PublicBridge && noUplink != "":
			faults[t] = hostops.TapFault{Detail: noUplink}
		}
	}
	return faults, nil
}

func isUp(l nl.Link) bool { return l.Attrs().Flags&net.FlagUp != 0 }

// uplinkFault says why the public bridge leads nowhere, or returns "". It needs no NIC if this host is the router.
func uplinkFault(h *nl.Handle, bridge nl.Link, links []nl.Link) (string, error) {
	var dead []string
	for _, l := range links {
		a := l.Attrs()
		ours := strings.HasPrefix(a.Name, tapPrefix) || strings.HasPrefix(a.Name, probeName)
		if ours || a.MasterIndex != bridge.Attrs().Index {
			continue
		}
		if a.RawFlags&unix.IFF_LOWER_UP != 0 {
			return "", nil
		}
		dead = append(dead, a.Name)
	}
	addrs, err := dump(func() ([]nl.Addr, error) { return h.AddrList(bridge, nl.FAMILY_V4) })
	if err != nil {
		return "", err
	}
	for _, a := range addrs {
		// Beside a NIC, a single address only serves the gateway's ssh to its frontends.
		if ones, bits := a.Mask.Size(); ones < bits || len(dead) == 0 {
			return "", nil
		}
	}
	if len(dead) == 0 {
		return "the bridge " + bridge.Attrs().Name + " has no NIC", nil
	}
	return "the bridge " + bridge.Attrs().Name + " has no carrier on " + strings.Join(dead, ", "), nil
}

// Reattach implements hostops.Connections.
func (d *Driver) Reattach(ctx context.Context, t hostops.Tap) error {
	d.public.mu.Lock() // Bind sees only taps on the bridge, so it must not come between guard and bridge
	defer d.public.mu.Unlock()
	err := inNetns(d.cfg.Netns, func(h *nl.Handle) error {
		tap, tapErr := link(h, t.Name)
		bridge, bridgeErr := link(h, t.Bridge)
		if err := errors.Join(tapErr, bridgeErr, ctx.Err()); err != nil {
			return err
		}
		if tap == nil || bridge == nil {
			return hostops.ErrNotFound
		}
		if slices.Contains(d.publicBridges(), t.Bridge) && d.public.cutOff != nil {
			g := d.public.byTap[t.Name]
			if g == nil {
				return fmt.Errorf("its addresses and rules are not known: %w", hostops.ErrDenied)
			}
			if err := g.ensure(h, tap); err != nil {
				return err
			}
		}
		if err := h.LinkSetMaster(tap, bridge); err != nil {
			return err
		}
		return h.LinkSetUp(tap)
	})
	if err != nil {
		return fmt.Errorf("put tap %s on %s: %w", t.Name, t.Bridge, err)
	}
	return nil
}
