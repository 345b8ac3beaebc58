package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// HostChecks returns the running or last check of each host that has one.
func (c *Client) HostChecks(ctx context.Context) ([]api.HostCheck, error) {
	return list[api.HostCheck](ctx, c, api.PathHostChecks, nil)
}

// CheckHosts begins a check. HostChecks tells how it goes on.
func (c *Client) CheckHosts(ctx context.Context, r api.HostCheckRequest) ([]api.HostCheck, error) {
	return askList[api.HostCheck](ctx, c, call{method: http.MethodPost, path: api.PathHostChecks, body: r})
}

// StopHostCheck ends a running check. It counts as running until its cluster is gone.
func (c *Client) StopHostCheck(ctx context.Context, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathHostChecks + "/" + url.PathEscape(id), repeatable: true})
}
