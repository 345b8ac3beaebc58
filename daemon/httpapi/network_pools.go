package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

type poolRoutes group[poolControl]

type poolControl interface {
	ChangePools(ctx context.Context, who caller.Caller, req api.PoolRequest, remove bool) error
	RetireFromPools(ctx context.Context, who caller.Caller, req api.PoolRequest) error
	SetPoolGateway(ctx context.Context, who caller.Caller, req api.PoolGatewayRequest) error
}

func (s poolRoutes) registerPools() {
	add(s, operation("listPools", http.MethodGet, api.PathPools, "The pools of VLANs, private subnets and public addresses",
		"As many clusters can overlap as the smallest pool has.", 200, caller.ReadHosts),
		func(context.Context, *nothing) (*listOf[api.Pool], error) { return s.pools(), nil })
	addRequest(s, repeats(always, operation("addToPools", http.MethodPost, api.PathPools, "Add ranges to the pools",
		"All of them, or none. A range that is there already changes nothing.", 200, caller.ChangePools, http.StatusConflict)), s.changePools(false))
	addRequest(s, repeats(always, operation("removeFromPools", http.MethodPost, api.PathPools+"/remove", "Take added ranges back",
		"409: a cluster has an identifier of one, or more clusters are booked than would be left.", 200, caller.ChangePools, http.StatusConflict)), s.changePools(true))
	addRequest(s, repeats(always, operation("retireFromPools", http.MethodPost, api.PathPools+"/retire", "Retire ranges, or parts of them",
		"They give out nothing new, and go when they are free. A field may also name one VLAN, one address or a network. "+
			"409: more clusters are booked than would be left.", 200, caller.ChangePools, http.StatusConflict)), s.retireRanges)
	addRequest(s, repeats(always, operation("setPoolGateway", http.MethodPost, api.PathPools+"/gateway", "Change the router of a public network",
		"A frontend that runs takes it when it is restarted.", 200, caller.ChangePools, http.StatusConflict)), s.setGateway)
	add(s, operation("listLeases", http.MethodGet, api.PathLeases, "Who holds which VLAN, subnet, MAC and public address",
		"A project's token sees its own project's.", 200, caller.Read), s.listLeases)
}

func (s poolRoutes) changePools(remove bool) func(context.Context, *BodyIn, api.PoolRequest) (*listOf[api.Pool], error) {
	return func(ctx context.Context, _ *BodyIn, req api.PoolRequest) (*listOf[api.Pool], error) {
		if err := s.control.ChangePools(ctx, callerOf(ctx), req, remove); err != nil {
			return nil, err
		}
		return s.pools(), nil
	}
}

func (s poolRoutes) retireRanges(ctx context.Context, _ *BodyIn, req api.PoolRequest) (*listOf[api.Pool], error) {
	if err := s.control.RetireFromPools(ctx, callerOf(ctx), req); err != nil {
		return nil, err
	}
	return s.pools(), nil
}

func (s poolRoutes) setGateway(ctx context.Context, _ *BodyIn, req api.PoolGatewayRequest) (*listOf[api.Pool], error) {
	if err := s.control.SetPoolGateway(ctx, callerOf(ctx), req); err != nil {
		return nil, err
	}
	return s.pools(), nil
}

func (s poolRoutes) pools() *listOf[api.Pool] {
	v := s.cfg.State.View()
	return listAt(v.Index(), present.Pools(v))
}

func (s poolRoutes) listLeases(ctx context.Context, _ *nothing) (*listOf[api.Lease], error) {
	v := s.cfg.State.View()
	return listAt(v.Index(), present.Leases(v, reachesReservation(v, callerOf(ctx)))), nil
}
