package client

import (
	"context"
	"net/http"

	"vcn/api"
)

// ListPools lists the pools of VLANs, private subnets and public addresses.
func (c *Client) ListPools(ctx context.Context) ([]api.Pool, error) {
	return list[api.Pool](ctx, c, api.PathPools, nil)
}

// AddToPools adds ranges, and returns the pools as they are then.
func (c *Client) AddToPools(ctx context.Context, req api.PoolRequest) ([]api.Pool, error) {
	return askList[api.Pool](ctx, c, call{method: http.MethodPost, path: api.PathPools, body: req, repeatable: true})
}

// RemoveFromPools takes added ranges back, and returns the pools as they are then.
func (c *Client) RemoveFromPools(ctx context.Context, req api.PoolRequest) ([]api.Pool, error) {
	return askList[api.Pool](ctx, c, call{method: http.MethodPost, path: api.PathPools + "/remove", body: req, repeatable: true})
}

// RetireFromPools has ranges, or parts of them, give out nothing new. It returns the pools as they are then.
func (c *Client) RetireFromPools(ctx context.Context, req api.PoolRequest) ([]api.Pool, error) {
	return askList[api.Pool](ctx, c, call{method: http.MethodPost, path: api.PathPools + "/retire", body: req, repeatable: true})
}

// SetPoolGateway changes the router of a public network, and returns the pools as they are then.
func (c *Client) SetPoolGateway(ctx context.Context, req api.PoolGatewayRequest) ([]api.Pool, error) {
	return askList[api.Pool](ctx, c, call{method: http.MethodPost, path: api.PathPools + "/gateway", body: req, repeatable: true})
}
