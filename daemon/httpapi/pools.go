package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

// PoolControl changes the pools of identifiers.
type PoolControl interface {
	ChangePools(ctx context.Context, who caller.Caller, req api.PoolRequest, remove bool) error
}

func (s *Server) registerPools() {
	add(s, operation("listPools", http.MethodGet, api.PathPools, "The pools of VLANs, private subnets and public addresses",
		"As many clusters can overlap as the smallest pool has.", 200, caller.ReadHosts),
		func(context.Context, *nothing) (*listOf[api.Pool], error) { return s.pools(), nil })
	addRequest(s, repeats(always, operation("addToPools", http.MethodPost, api.PathPools, "Add ranges to the pools",
		"All of them, or none. A range that is there already changes nothing.", 200, caller.ChangePools, http.StatusConflict)), s.changePools(false))
	addRequest(s, repeats(always, operation("removeFromPools", http.MethodPost, api.PathPools+"/remove", "Take added ranges back",
		"409: a cluster has an identifier of one, or more clusters are booked than would be left.", 200, caller.ChangePools, http.StatusConflict)), s.changePools(true))
}

func (s *Server) changePools(remove bool) func(context.Context, *BodyIn, api.PoolRequest) (*listOf[api.Pool], error) {
	return func(ctx context.Context, _ *BodyIn, req api.PoolRequest) (*listOf[api.Pool], error) {
		if err := s.cfg.Control.ChangePools(ctx, callerOf(ctx), req, remove); err != nil {
			return nil, err
		}
		return s.pools(), nil
	}
}

func (s *Server) pools() *listOf[api.Pool] {
	v := s.cfg.State.View()
	return listAt(v.Index(), present.Pools(v))
}
