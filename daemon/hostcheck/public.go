package hostcheck

import (
	"context"
	"errors"
	"fmt"

	"vcn/fsm/model"
)

// guestProgram is where job.sh has left vcn-measure.
const guestProgram = "/home/check/vcn-measure"

// checkSetup has each checked host try its own firewall and links.
func (r *run) checkSetup(ctx context.Context, able []model.Host) {
	hosts := only(r.checked(able), carriesNodes)
	found := each(hosts, func(h model.Host) []string {
		warnings, err := callSetup.ask(ctx, r.Checker, h.ID, none{})
		if err != nil && !errors.Is(err, errOlder) {
			return []string{"it cannot try its firewall: " + err.Error()}
		}
		return warnings
	})
	for i, h := range hosts {
		for _, text := range found[i] {
			r.fail(h, text, "mend that on "+h.Name+", and check it again")
		}
	}
}

// ping is an echo request from a cluster's frontend.
type ping struct{ Reservation, Router string }

func (s Server) pingRouter(ctx context.Context, p ping) (none, error) {
	_, err := s.InFrontend(ctx, p.Reservation, nil, guestProgram, "ping", p.Router)
	return none{}, err
}

// checkPublicPath has a frontend exchange an IP packet with its router. ARP passes firewalls that drop IP.
func (r *run) checkPublicPath(ctx context.Context, res model.Reservation, gateway model.Host) {
	cluster := r.State.View().AssignmentFor(gateway.ID).Clusters[res.ID]
	router := cluster.PublicGateway
	if router == "" || cluster.Closed != nil {
		return
	}
	switch err := callPing.try(ctx, r.Checker, gateway.ID, ping{res.ID, router}); {
	case errors.Is(err, errOlder):
	case err != nil:
		r.fail(gateway, fmt.Sprintf("a frontend on %s cannot ping the public router %s: %v", gateway.Name, router, err),
			"let the firewall of "+gateway.Name+" forward on its public bridge, and let the router answer pings from the public pool")
	case r.covers(gateway):
		r.pass(gateway, "a frontend reaches the public router %s", router)
	}
}
