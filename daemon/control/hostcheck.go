package control

import (
	"context"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// ReserveOn books a cluster that starts at once, with each worker group on the host that on names for it.
// A dry run returns only the error.
func (c *Control) ReserveOn(ctx context.Context, who caller.Caller, spec api.Spec, on map[string]string, dryRun bool) (*model.Reservation, error) {
	ask := &plan.Reserve{Spec: settled(spec, who), Owner: who.Owner(), On: on}
	if dryRun {
		_, err := c.preview(ctx, ask)
		return nil, err
	}
	return c.commitAsk(ctx, request{}, ask)
}

// NoteCheck keeps the result of a host's check.
func (c *Control) NoteCheck(ctx context.Context, host string, check api.HostCheck) error {
	_, err := c.apply(ctx, fsm.HostCheckNote{Host: host, Check: check})
	return problem(err)
}

// NoteNetworkFault writes an event about a cluster's network.
func (c *Control) NoteNetworkFault(ctx context.Context, reservation, host, fault string) error {
	_, err := c.apply(ctx, fsm.NetworkFaultNote{Reservation: reservation, Host: host, Fault: fault})
	return problem(err)
}
