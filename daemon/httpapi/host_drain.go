package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

func (s hostRoutes) registerDrain() {
	path := api.PathHosts + "/{id}/drain"
	add(s, operation("getDrain", http.MethodGet, path, "What is on a host, and what a drain does to it", "It changes nothing.", 200, caller.ReadHosts, http.StatusNotFound),
		func(_ context.Context, in *hostRefIn) (*oneOf[api.Drain], error) { return s.drainOf(in.ID) })
	addRequest(s, repeats(always, operation("drainHost", http.MethodPost, path, "Have the nodes and disks of a host move to other hosts",
		"The host is cordoned. Its disks move to other stores of their class. A node migrates, or else restarts: a worker when no job runs on it, a frontend after its workers. "+
			"Asking again drains what has come since.", 202, caller.ManageHosts, http.StatusNotFound)),
		func(ctx context.Context, in *hostIn, req api.DrainRequest) (*oneOf[api.Drain], error) {
			if _, err := toHost(ctx, s, in, req, s.control.Drain); err != nil {
				return nil, err
			}
			return s.drainOf(in.ID)
		})
	add(s, repeats(always, operation("endDrain", http.MethodDelete, path, "Let the nodes that are still on a host stay there", "The host stays cordoned.", 204, caller.ManageHosts, http.StatusNotFound)),
		func(ctx context.Context, in *hostRefIn) (*struct{}, error) {
			h, err := findHost(s.cfg.State.View(), in.ID)
			if err != nil {
				return nil, err
			}
			return nil, s.control.EndDrain(ctx, callerOf(ctx), h.ID)
		})
}

type hostRefIn struct {
	ID string `path:"id" maxLength:"100" doc:"id or name of the host"`
}

func (s hostRoutes) drainOf(ref string) (*oneOf[api.Drain], error) {
	v := s.cfg.State.View()
	h, err := findHost(v, ref)
	if err != nil {
		return nil, err
	}
	return &oneOf[api.Drain]{at(v.Index()), s.control.DrainOf(h)}, nil
}
