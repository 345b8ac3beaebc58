package world

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// renumberedRanges are those that operators add and retire. Some overlap the pools with which a world begins.
var renumberedRanges = []api.PoolRequest{
	{VLANs: "100-100"}, {VLANs: "100-104"}, {VLANs: "200-202"}, {Subnets: "10.64.0.0/21"},
	{PublicPool: "192.0.2.11-192.0.2.13/24"}, {PublicPool: "192.0.2.10-192.0.2.15/24", PublicGateway: "192.0.2.1"},
	{PublicPool: "198.51.100.10-198.51.100.14/25", PublicGateway: "198.51.100.1"},
}

// renumbers reports whether operators change the pools of this world.
func (w *World) renumbers() bool { return w.seed%13 == 4 }

// planRenumbering has an operator change the pools every few minutes. Older formats refuse most of that.
func (w *World) planRenumbering() {
	if !w.renumbers() {
		return
	}
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(20 * time.Minute))) {
		w.sched.after(at, "renumber", w.renumber)
	}
}

func (w *World) renumber() {
	req := renumberedRanges[w.rng.IntN(len(renumberedRanges))]
	switch w.rng.IntN(7) {
	case 0:
		gateway := []string{"192.0.2.1", "192.0.2.254", "198.51.100.2"}[w.rng.IntN(3)]
		w.operator("set the gateway "+gateway, func(ctx context.Context, c *control.Control) error {
			return c.SetPoolGateway(ctx, operator(), api.PoolGatewayRequest{PublicGateway: gateway})
		})
	case 1, 2, 3:
		w.operator(fmt.Sprint("add ", req), func(ctx context.Context, c *control.Control) error { return c.ChangePools(ctx, operator(), req, false) })
	default:
		w.operator(fmt.Sprint("retire ", req), func(ctx context.Context, c *control.Control) error { return c.RetireFromPools(ctx, operator(), req) })
	}
}

// checkPools returns an error if an entry has given out an identifier that is in no pool, or if a retired range
// goes before or after its last holder.
func checkPools(before, v *fsm.View) error {
	had, has := heldIdentifiers(before), heldIdentifiers(v)
	earlier := before.PoolUses()
	for i, pool := range v.PoolUses() {
		for _, l := range has {
			if l.Kind != pool.Kind {
				continue
			}
			isNew := !slices.ContainsFunc(had, func(old model.Lease) bool { return old.Value == l.Value })
			if isNew && !inRanges(l, pool.Ranges...) {
				return fmt.Errorf("%s %s is given out, and the pool has only %v", l.Kind, l.Value, pool.Ranges)
			}
			if listsIdentifier(earlier[i], l) && !listsIdentifier(pool, l) {
				return fmt.Errorf("%s %s is in use, and its range is gone", l.Kind, l.Value)
			}
		}
		for _, r := range pool.Retiring {
			if !slices.ContainsFunc(has, func(l model.Lease) bool { return inRanges(l, r.PoolRange) }) {
				return fmt.Errorf("the retired range %s is free, and stays", r.Text)
			}
		}
	}
	return nil
}

func heldIdentifiers(v *fsm.View) []model.Lease { return append(v.Leases(), v.RestingAddresses()...) }

func listsIdentifier(pool fsm.PoolUse, l model.Lease) bool {
	return inRanges(l, pool.Ranges...) || slices.ContainsFunc(pool.Retiring, func(r fsm.RetiringRange) bool { return inRanges(l, r.PoolRange) })
}

// inRanges reports whether one of the ranges has an identifier. It reads them as an operator would, without package fsm.
func inRanges(l model.Lease, ranges ...fsm.PoolRange) bool {
	return slices.ContainsFunc(ranges, func(r fsm.PoolRange) bool {
		first, last, _ := strings.Cut(r.Text, "-")
		switch {
		case r.Kind != l.Kind:
			return false
		case r.Kind == fsm.LeaseSubnet:
			return netip.MustParsePrefix(r.Text).Overlaps(netip.MustParsePrefix(l.Value))
		case r.Kind == fsm.LeasePublic:
			address := netip.MustParseAddr(l.Value)
			return !address.Less(netip.MustParseAddr(first)) && !netip.MustParsePrefix(last).Addr().Less(address)
		}
		vlan, _ := strconv.Atoi(l.Value)
		from, _ := strconv.Atoi(first)
		to, _ := strconv.Atoi(last)
		return from <= vlan && vlan <= to
	})
}
