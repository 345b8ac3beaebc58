package hostcheck

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

// A switch learns a host's address once in each VLAN, and floods when its table is full. So a check adds only so many
// entries, and then waits for as long as switches keep them by default.
const (
	switchEntriesMax = 16000
	switchAgeing     = 5 * time.Minute
)

func carriesNodes(h model.Host) bool { return h.CarriesNodes() }

// checkNetworks probes each free VLAN, and reports whether it has found no fault.
func (r *run) checkNetworks(ctx context.Context, able []model.Host) bool {
	all, vlans := only(machines(r.State.View()), carriesNodes), r.State.View().FreeVLANs()
	driver := "vlan"
	if 2*len(only(all, func(h model.Host) bool { return h.Network == driver })) < len(all) {
		driver = "vxlan"
	}
	able = only(able, carriesNodes)
	paths := ring(only(able, func(h model.Host) bool { return h.Network == driver }))
	paths = r.probeInTurns(ctx, only(paths, func(p path) bool { return len(vlans) > 0 && (r.covers(*p.a) || r.covers(*p.b)) }), vlans)
	paths = append(paths, r.probeInTurns(ctx, detours(paths), vlans)...)
	faults := faultsOf(paths, r.covers)
	for _, h := range r.checked(able) {
		var partners []string
		own := only(paths, func(p path) bool { return p.other(h.ID) != nil })
		for _, p := range only(own, path.passed) {
			partners = append(partners, p.other(h.ID).Name)
		}
		switch unable := only(own, func(p path) bool { return p.err != nil && p.unable.ID == h.ID }); {
		case h.Network != driver:
			faults = append(faults, fault{&h, fmt.Sprintf("its network driver is %s, and that of other hosts is %s", h.Network, driver), "set the same network.driver on all hosts"})
		case len(unable) > 0:
			faults = append(faults, fault{&h, "it cannot probe its networks: " + unable[0].err.Error(), "look at its underlay link, and at the section network of its vcnd.yaml"})
		case len(partners) > 0:
			r.pass(h, "frames of full size pass to %s, in %s", strings.Join(partners, " and "), networks(&h, vlans))
		case len(all) == 1:
			r.note(h, "no other host carries nodes, so no network was probed")
		case len(vlans) == 0:
			r.skip(h, "the networks: no VLAN is free")
		case !slices.ContainsFunc(faults, func(f fault) bool { return f.host.ID == h.ID }):
			r.skip(h, "the networks: no other host that was tried is in order; vcnctl host check --all says why")
		}
	}
	for _, f := range faults {
		r.fail(*f.host, f.problem, f.remedy)
	}
	return len(faults) == 0
}

func (r *run) probeInTurns(ctx context.Context, paths []path, vlans []int) (done []path) {
	for turn := range slices.Chunk(paths, switchEntriesMax/max(len(vlans), 1)) {
		if len(done) > 0 && turn[0].a.Network == "vlan" {
			r.say("waiting %s for the switches to forget the probes, after %d of %d paths", api.FormatDuration(switchAgeing), len(done), len(paths))
			pause.For(ctx, switchAgeing)
		}
		r.say("probing %s", networks(turn[0].a, vlans))
		done = append(done, r.probe(ctx, turn, vlans)...)
	}
	return done
}

// checkRouters has each gateway ask for the router of each public network.
func (r *run) checkRouters(ctx context.Context, able []model.Host) {
	gateways := only(r.checked(able), func(h model.Host) bool { return slices.Contains(h.Classes, api.ClassGateway) })
	asked := map[netip.Addr]bool{}
	for _, pool := range r.State.View().PoolUses() {
		for _, part := range pool.Ranges {
			router, err := netip.ParseAddr(part.Gateway)
			if err != nil || r.State.View().BehindNAT(part.Gateway) || asked[router] || len(gateways) == 0 {
				continue
			}
			asked[router] = true
			r.say("asking for the public router %s", router)
			for i, err := range each(gateways, func(h model.Host) error { return callRouter.try(ctx, r.Checker, h.ID, router) }) {
				if err != nil {
					r.fail(gateways[i], fmt.Sprintf("the public router %s is not found: %v", router, err), "look at the NIC in the public bridge, at its switch port, and at the router in vcnctl pool list")
				} else {
					r.pass(gateways[i], "the public router %s is there", router)
				}
			}
		}
	}
}
