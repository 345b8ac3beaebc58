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
	return c.changePools(ctx, api.PathPools, req)
}

// RemoveFromPools takes added ranges back, and returns the pools as they are then.
func (c *Client) RemoveFromPools(ctx context.Context, req api.PoolRequest) ([]api.Pool, error) {
	return c.changePools(ctx, api.PathPools+"/remove", req)
}

func (c *Client) changePools(ctx context.Context, path string, req api.PoolRequest) ([]api.Pool, error) {
	var l api.List[api.Pool]
	_, err := c.do(ctx, call{method: http.MethodPost, path: path, body: req, repeatable: true, out: &l})
	return l.Items, err
}
