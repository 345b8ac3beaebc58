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

// rivalsEvery is the time between two questions to the public network.
const rivalsEvery = time.Minute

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
		i := slices.IndexFunc(c.Nodes, func(m model.Node) bool { return m.Name == n.Node })
		if i < 0 {
			return fmt.Errorf("find address of %s: its cluster does not name it", n.Node)
		}
		addr, err := netip.ParseAddr(c.Nodes[i].PublicIP)
		if err != nil {
			return fmt.Errorf("read address of %s: %w", n.Node, err)
		}
		macs, err := a.cfg.Neighbours.WhoHas(ctx, a.cfg.PublicBridge, addr)
		if err != nil {
			return fmt.Errorf("look for rivals of %s: %w", n.Node, err)
		}
		macs = slices.DeleteFunc(macs, func(mac string) bool { return mac == n.PublicMAC })
		a.mu.Lock()
		defer a.mu.Unlock()
		switch was := a.rivals[n.Reservation].macs; {
		case slices.Equal(was, macs):
		case len(macs) > 0:
			a.log.Warn("another machine answers for a frontend's public address", "object", nodeKey(n.Reservation, n.Node), "address", addr, "macs", macs)
		default:
			a.log.Info("no other machine answers for a frontend's public address any more", "object", nodeKey(n.Reservation, n.Node), "address", addr)
		}
		a.rivals[n.Reservation] = rivalState{next: time.Now().Add(rivalsEvery), macs: macs}
		return nil
	}
}

// rivalMessage says who else answers for a frontend's address, or nothing.
func (in diffInput) rivalMessage(n model.NodeWork) string {
	macs := in.rivals[n.Reservation].macs
	if !n.Frontend || len(macs) == 0 {
		return ""
	}
	return "another machine answers for its public address, too: " + strings.Join(macs, ", ")
}
