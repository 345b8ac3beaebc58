package agent

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/fsm/model"
)

// RivalsEvery is the usual Config.RivalsEvery.
const RivalsEvery = time.Minute

// rivalState holds the machines that answer for the public address of a frontend of
// this host.
type rivalState struct {
	next time.Time // when to ask again
	macs []string
}

// diffRivals asks the public network, for each frontend that runs here, who has its
// address. The operator configures the pool of addresses; somebody else may use one of
// them by mistake.
func diffRivals(in diffInput) []action {
	var acts []action
	here := map[string]bool{}
	for _, n := range in.assign.Nodes {
		d, runs := in.seen.domains[nodeKey(n.Reservation, n.Node)]
		if !n.Frontend || !in.neighbours || n.Stop || !runs || !d.Ready {
			continue
		}
		here[n.Reservation] = true
		act := action{key: "rivals/" + n.Reservation, what: "ask who has the frontend's address", pool: askSteps, paced: true}
		if st, ok := in.rivals[n.Reservation]; ok && st.next.After(in.now) {
			act.due = st.next
		} else {
			act.run = askRivals(n, in.assign.Clusters[n.Reservation])
		}
		acts = append(acts, act)
	}
	for reservation := range in.rivals {
		if !here[reservation] {
			delete(in.rivals, reservation)
		}
	}
	return acts
}

func askRivals(n model.NodeWork, c model.ClusterWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		addr, macs, err := a.findAddressConflicts(ctx, n, c)
		if err != nil {
			return err
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		switch was := a.rivals[n.Reservation].macs; {
		case slices.Equal(was, macs):
		case len(macs) > 0:
			a.log.Warn("another machine answers for a frontend's public address", "object", nodeKey(n.Reservation, n.Node), "address", addr, "macs", macs)
		default:
			a.log.Info("no other machine answers for a frontend's public address any more", "object", nodeKey(n.Reservation, n.Node), "address", addr)
		}
		a.rivals[n.Reservation] = rivalState{next: time.Now().Add(a.cfg.RivalsEvery), macs: macs}
		return nil
	}
}

// findAddressConflicts returns a frontend's public address, and the other machines that answer for it.
func (a *Agent) findAddressConflicts(ctx context.Context, n model.NodeWork, c model.ClusterWork) (addr netip.Addr, macs []string, err error) {
	if c.BehindNAT { // no other machine is on its bridge
		return addr, nil, nil
	}
	i := slices.IndexFunc(c.Nodes, func(m model.Node) bool { return m.Name == n.Node })
	if i < 0 {
		return addr, nil, fmt.Errorf("find address of %s: its cluster does not name it", n.Node)
	}
	if addr, err = netip.ParseAddr(c.Nodes[i].PublicIP); err != nil {
		return addr, nil, fmt.Errorf("read address of %s: %w", n.Node, err)
	}
	if macs, err = a.cfg.Neighbours.WhoHas(ctx, a.cfg.PublicBridge, addr); err != nil {
		return addr, nil, fmt.Errorf("look for rivals of %s: %w", n.Node, err)
	}
	return addr, slices.DeleteFunc(macs, func(mac string) bool { return mac == n.PublicMAC }), nil
}

// checkStoredAddress returns an error if a frontend is to start by the stored assignment alone, and another machine
// has its address. A state that was restored while this host was off may have given it away.
func (a *Agent) checkStoredAddress(ctx context.Context, n model.NodeWork, c model.ClusterWork) error {
	a.mu.Lock()
	confirmed := a.live
	a.mu.Unlock()
	if confirmed || !n.Frontend || a.cfg.Neighbours == nil {
		return nil
	}
	// A probe that fails must not keep a site without a leader down.
	if addr, macs, _ := a.findAddressConflicts(ctx, n, c); len(macs) > 0 {
		return fmt.Errorf("start node %s: %s has its address %s, and no peer has confirmed that it shall run", n.Node, macs[0], addr)
	}
	return nil
}

// rivalMessage says who else answers for a frontend's address, or nothing.
func (in diffInput) rivalMessage(n model.NodeWork) string {
	macs := in.rivals[n.Reservation].macs
	if !n.Frontend || len(macs) == 0 {
		return ""
	}
	return "another machine answers for its public address, too: " + strings.Join(macs, ", ")
}
