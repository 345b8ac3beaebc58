package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

// Checker checks hosts while this one leads.
type Checker interface {
	// Start takes hosts by their ids.
	Start(ctx context.Context, req api.HostCheckRequest) ([]api.HostCheck, error)
	// Try returns what Start would return, and starts nothing.
	Try(ctx context.Context, req api.HostCheckRequest) ([]api.HostCheck, error)
	Stop(id string) (running bool)
	IsRunning(id string) bool
	Checks() []api.HostCheck
	// NetworkFaults returns what the probes of clusters' networks have found.
	NetworkFaults() []api.Finding
}

type checkIn struct {
	ID string `path:"id" maxLength:"100" doc:"id of the check"`
}

func (s *Server) registerChecks() {
	add(s, operation("listHostChecks", http.MethodGet, api.PathHostChecks, "The running or last check of each host", "", 200, caller.ReadHosts),
		func(context.Context, *nothing) (*listOf[api.HostCheck], error) {
			var checks []api.HostCheck
			if s.cfg.Checker != nil {
				checks = s.cfg.Checker.Checks()
			}
			return listAt(s.cfg.State.View().Index(), checks), nil
		})
	addRequest(s, repeats(never, operation("checkHosts", http.MethodPost, api.PathHostChecks, "Check the networks, stores and speed of hosts",
		"listHostChecks tells how it goes on. It ends without a result if another host takes the lead. 409: a check is running.",
		202, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)), s.checkHosts)
	add(s, repeats(always, operation("stopHostCheck", http.MethodDelete, api.PathHostChecks+"/{id}", "Stop a running check",
		"Its cluster is released, and the hosts keep their earlier results. 404: this check is not running.", 204, caller.ManageHosts, http.StatusNotFound)),
		func(_ context.Context, in *checkIn) (*struct{}, error) {
			if s.cfg.Checker == nil || !s.cfg.Checker.Stop(in.ID) {
				return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "this check is not running", "")
			}
			return nil, nil
		})
}

func (s *Server) checkHosts(ctx context.Context, _ *BodyIn, req api.HostCheckRequest) (*listOf[api.HostCheck], error) {
	v := s.cfg.State.View()
	for i, ref := range req.Hosts {
		h, err := findHost(v, ref)
		if err != nil {
			return nil, err
		}
		req.Hosts[i] = h.ID
	}
	if s.cfg.Checker == nil {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "this host cannot check hosts", "")
	}
	checks, err := s.cfg.Checker.Start(ctx, req)
	return listAt(v.Index(), checks), err
}
