package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

type shutdownRoutes group[shutdownControl]

// shutdownControl shuts the whole site down.
type shutdownControl interface {
	Shutdowns() []api.Shutdown
	PlanShutdown(ctx context.Context, who caller.Caller, req api.ShutdownRequest, dryRun bool) (api.Shutdown, error)
	EndShutdown(ctx context.Context, who caller.Caller, id string) error
}

type planShutdownIn struct {
	BodyIn
	DryRun bool `query:"dryRun" doc:"say what would happen, and change nothing"`
}

type endShutdownIn struct {
	ID string `path:"id" maxLength:"100"`
}

func (s shutdownRoutes) registerShutdowns() {
	add(s, operation("listShutdowns", http.MethodGet, api.PathShutdowns, "The shutdowns of the whole site",
		"The one that is under way comes first. The power may go in its stage off.", 200, caller.ManageHosts),
		func(context.Context, *nothing) (*listOf[api.Shutdown], error) {
			return listAt(s.cfg.State.View().Index(), s.control.Shutdowns()), nil
		})
	addRequest(s, repeats(always, operation("planShutdown", http.MethodPost, api.PathShutdowns, "Plan a shutdown of the whole site",
		"A new slot may meet its time only if it starts before, and is ten times as long. Clusters stop at its start, and go on after its end. With the start asap it begins at once, or joins the one under way. "+
			"409: bookings were to begin then, or it overlaps a planned one. With dryRun nothing is changed.", 200, caller.ManageHosts, http.StatusConflict)),
		func(ctx context.Context, in *planShutdownIn, req api.ShutdownRequest) (*oneOf[api.Shutdown], error) {
			shutdown, err := s.control.PlanShutdown(ctx, callerOf(ctx), req, in.DryRun)
			return answerOf(s, shutdown, err)
		})
	add(s, repeats(always, operation("endShutdown", http.MethodDelete, api.PathShutdowns+"/{id}", "Take a shutdown of the site back, or end it early",
		"The clusters go on when the hosts are back.", 204, caller.ManageHosts, http.StatusNotFound)),
		func(ctx context.Context, in *endShutdownIn) (*struct{}, error) {
			return nil, s.control.EndShutdown(ctx, callerOf(ctx), in.ID)
		})
}
