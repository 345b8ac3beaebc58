package agent

import (
	"context"

	"vcn/fsm/model"
	"vcn/hostops"
)

// bindCards lets the frontends of an assignment use their public addresses. A failure stops nothing else: a
// frontend that starts without its guard is cut off from the public network, and the next look tries again.
func (a *Agent) bindCards(ctx context.Context, as model.Assignment) {
	if a.cfg.Guards == nil || as.Host == "" { // without an assignment, running frontends stay as they are
		return
	}
	var cards []hostops.PublicCard
	for _, n := range as.Nodes {
		if n.PublicMAC == "" {
			continue
		}
		for _, row := range as.Clusters[n.Reservation].Nodes {
			if row.Name == n.Node && row.PublicIP != "" {
				cards = append(cards, hostops.PublicCard{Node: leasedNode(n), MAC: n.PublicMAC, Address: row.PublicIP})
			}
		}
	}
	if err := a.cfg.Guards.Bind(ctx, cards); err != nil && ctx.Err() == nil {
		a.log.Error("a frontend's public card may be unguarded or cut off", "err", err)
	}
}
