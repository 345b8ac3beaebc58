package agent

import (
	"context"
	"errors"
	"strings"

	"vcn/fsm/model"
	"vcn/hostops"
)

// brokenTap is a tap of a running node that carries no traffic.
type brokenTap struct {
	hostops.Tap
	hostops.TapFault
	public bool
}

// tapsOf returns the taps of a running node, each with its assigned bridge.
func (a *Agent) tapsOf(n model.NodeWork, c model.ClusterWork, s seen) []hostops.Tap {
	d, runs := s.machineOf(n)
	if !runs || len(d.Taps) == 0 {
		return nil
	}
	taps := []hostops.Tap{{Name: d.Taps[0], Bridge: hostops.BridgeName(n.VLAN)}}
	if bridge := a.publicBridge(c); n.PublicMAC != "" && bridge != "" && len(d.Taps) > hostops.PublicNIC {
		taps = append(taps, hostops.Tap{Name: d.Taps[hostops.PublicNIC], Bridge: bridge})
	}
	return taps
}

// readTaps returns the broken taps of the assigned nodes.
func (a *Agent) readTaps(ctx context.Context, as model.Assignment, s seen) (map[hostops.LeasedNode][]brokenTap, error) {
	var all []hostops.Tap
	for _, n := range as.Nodes {
		all = append(all, a.tapsOf(n, as.Clusters[n.Reservation], s)...)
	}
	if a.cfg.Connections == nil || len(all) == 0 {
		return nil, nil
	}
	faults, err := a.cfg.Connections.TapFaults(ctx, all)
	if err != nil || len(faults) == 0 {
		return nil, err
	}
	broken := map[hostops.LeasedNode][]brokenTap{}
	for _, n := range as.Nodes {
		for nic, tap := range a.tapsOf(n, as.Clusters[n.Reservation], s) {
			if f, ok := faults[tap]; ok {
				broken[leasedNode(n)] = append(broken[leasedNode(n)], brokenTap{tap, f, nic == hostops.PublicNIC})
			}
		}
	}
	return broken, nil
}

// networkFault says why a running node lacks one of its networks.
func networkFault(n model.NodeWork, s seen) fault {
	network, exists := s.networks[n.VLAN]
	switch taps := s.taps[leasedNode(n)]; {
	case exists && !network.Healthy:
		return fault{why: "it has no private network: " + network.Detail}
	case len(taps) == 0:
		return fault{}
	case taps[0].public:
		return fault{why: "it has no public network: " + taps[0].Detail}
	default:
		return fault{why: "it has no private network: " + taps[0].Detail}
	}
}

// tapsToReattach returns a node's loose taps, if the node could also be started now. So it has its lease, and its
// bridge is whole and its cluster's.
func tapsToReattach(in diffInput, n model.NodeWork) (loose []hostops.Tap) {
	for _, t := range in.seen.taps[leasedNode(n)] {
		if t.Loose {
			loose = append(loose, t.Tap)
		}
	}
	if len(loose) == 0 || nodeWaits(in, n) != "" || in.seen.networks[n.VLAN].Reservation != n.Reservation {
		return nil
	}
	return loose
}

func reattachTaps(n model.NodeWork, taps []hostops.Tap) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		var errs []error
		var bridges []string
		for _, tap := range taps {
			if err := a.cfg.Connections.Reattach(ctx, tap); err != nil {
				errs = append(errs, err)
			} else {
				bridges = append(bridges, tap.Bridge)
			}
		}
		if len(bridges) > 0 {
			a.noteRepair(n, "it was connected to "+strings.Join(bridges, " and ")+" again, after a change of the host's links had cut it off")
		}
		return errors.Join(errs...)
	}
}
