package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// ListInstalls lists the machines that install themselves as hosts.
func (c *Client) ListInstalls(ctx context.Context) ([]api.Install, error) {
	return list[api.Install](ctx, c, api.PathInstalls, nil)
}

// OrderInstall has a machine install itself as a host when it boots next.
func (c *Client) OrderInstall(ctx context.Context, r api.InstallRequest) (api.Install, error) {
	return ask[api.Install](ctx, c, call{method: http.MethodPost, path: api.PathInstalls, body: r, repeatable: true})
}

// EraseForInstall lets a machine install itself on a disk that has something on it.
func (c *Client) EraseForInstall(ctx context.Context, mac string, r api.EraseRequest) (api.Install, error) {
	return ask[api.Install](ctx, c, call{method: http.MethodPost, path: installPath(mac) + "/erase", body: r, repeatable: true})
}

// CancelInstall takes an installation back.
func (c *Client) CancelInstall(ctx context.Context, mac string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: installPath(mac), repeatable: true})
}

func installPath(mac string) string { return api.PathInstalls + "/" + url.PathEscape(mac) }
