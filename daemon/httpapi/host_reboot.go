package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

type rebootRoutes group[rebootControl]

// rebootControl keeps the site's plan of reboots.
type rebootControl interface {
	PlanReboots(ctx context.Context, who caller.Caller, req api.RebootRequest, dryRun bool) (api.RebootPlan, error)
	Reboots() api.RebootPlan
	CancelReboots(ctx context.Context, who caller.Caller) error
}

type planRebootsIn struct {
	BodyIn
	DryRun bool `query:"dryRun" doc:"say what would happen, and change nothing"`
}

func (s rebootRoutes) registerReboots() {
	add(s, operation("getReboots", http.MethodGet, api.PathReboots, "The latest plan of reboots, with its progress", "", 200, caller.ReadHosts),
		func(context.Context, *nothing) (*oneOf[api.RebootPlan], error) {
			return answerOf(s, s.control.Reboots(), nil)
		})
	addRequest(s, repeats(never, operation("planReboots", http.MethodPost, api.PathReboots, "Reboot hosts, one at a time",
		"Each host is emptied, rebooted and checked. The first failure stops the rest. 409: an earlier plan is not over, a host cannot be spared, "+
			"or the deadline cannot be met. With dryRun nothing is changed.", 200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *planRebootsIn, req api.RebootRequest) (*oneOf[api.RebootPlan], error) {
			plan, err := s.control.PlanReboots(ctx, callerOf(ctx), req, in.DryRun)
			return answerOf(s, plan, err)
		})
	add(s, repeats(always, operation("cancelReboots", http.MethodDelete, api.PathReboots, "Cancel the plan of reboots, or dismiss its failure",
		"A host that was told to reboot goes on, and is checked.", 204, caller.ManageHosts)),
		func(ctx context.Context, _ *nothing) (*struct{}, error) {
			return nil, s.control.CancelReboots(ctx, callerOf(ctx))
		})
}
