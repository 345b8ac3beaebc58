package hostcheck

import (
	"context"

	"vcn/fsm/model"
)

// guestProgram is where job.sh has left vcn-measure.
const guestProgram = "/home/check/vcn-measure"

// checkSetup has each checked host try its own firewall and links.
func (r *run) checkSetup(ctx context.Context, able []model.Host) {
	hosts := only(r.checked(able), carriesNodes)
	found := each(hosts, func(h model.Host) []string {
		warnings, err := callSetup.ask(ctx, r.Checker, h.ID, none{})
		if err != nil {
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
// Some routers ignore pings, so silence does not fail the check.
func (r *run) checkPublicPath(ctx context.Context, res model.Reservation, gateway model.Host) {
	cluster := r.State.View().AssignmentFor(gateway.ID).Clusters[res.ID]
	router := cluster.PublicGateway
	if router == "" || cluster.BehindNAT || cluster.Closed != nil || !r.covers(gateway) {
		return
	}
	switch err := callPing.try(ctx, r.Checker, gateway.ID, ping{res.ID, router}); {
	case err != nil:
		r.note(gateway, "a frontend cannot ping the public router %s: %v. If the router answers other pings, let the firewall of %s forward on its public bridge",
			router, err, gateway.Name)
	default:
		r.pass(gateway, "a frontend reaches the public router %s", router)
	}
}
