package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Cordon keeps everything new away from a host, by its id or name.
func (c *Client) Cordon(ctx context.Context, host string, r api.CordonRequest) (api.Host, error) {
	return ask[api.Host](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/cordon", body: r, repeatable: true})
}

// Uncordon lets a host take new clusters again.
func (c *Client) Uncordon(ctx context.Context, host string, r api.UncordonRequest) (api.Host, error) {
	return ask[api.Host](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/uncordon", body: r, repeatable: true})
}

// BarPeer keeps a host out of the Raft group. A peer is replaced.
func (c *Client) BarPeer(ctx context.Context, host string, r api.PeerRequest) (api.Host, error) {
	return ask[api.Host](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/peer/bar", body: r, repeatable: true})
}

// AllowPeer lets the leader choose a host for the Raft group.
func (c *Client) AllowPeer(ctx context.Context, host string, r api.PeerRequest) (api.Host, error) {
	return ask[api.Host](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/peer/allow", body: r, repeatable: true})
}

// Forget removes a host for good, and returns what is lost with it. With dryRun it changes nothing.
func (c *Client) Forget(ctx context.Context, host string, r api.ForgetRequest, dryRun bool) (api.HostLoss, error) {
	q := given(params{"dryRun": flag(dryRun)})
	return ask[api.HostLoss](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/forget", query: q, body: r, repeatable: true})
}

// Maintain plans a maintenance of a host. With dryRun it only says what that would do.
func (c *Client) Maintain(ctx context.Context, host string, r api.MaintenanceRequest, dryRun bool) (api.MaintenancePlan, error) {
	q := given(params{"dryRun": flag(dryRun)})
	return ask[api.MaintenancePlan](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/maintenance", query: q, body: r})
}

// EndMaintenance takes a maintenance back, or ends it early.
func (c *Client) EndMaintenance(ctx context.Context, host, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: hostPath(host) + "/maintenance/" + url.PathEscape(id), repeatable: true})
}

// Guests lists the nodes that a host carries, with what they have used.
func (c *Client) Guests(ctx context.Context, host string) ([]api.Guest, error) {
	return list[api.Guest](ctx, c, hostPath(host)+"/guests", nil)
}

// DrainOf returns what is on a host, and what a drain does to it.
func (c *Client) DrainOf(ctx context.Context, host string) (api.Drain, error) {
	return get[api.Drain](ctx, c, hostPath(host)+"/drain", nil)
}

// Drain has the nodes of a host start on other hosts.
func (c *Client) Drain(ctx context.Context, host string, r api.DrainRequest) (api.Drain, error) {
	return ask[api.Drain](ctx, c, call{method: http.MethodPost, path: hostPath(host) + "/drain", body: r, repeatable: true})
}

// EndDrain lets the nodes that are still on a host stay there.
func (c *Client) EndDrain(ctx context.Context, host string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: hostPath(host) + "/drain", repeatable: true})
}

func hostPath(host string) string { return api.PathHosts + "/" + url.PathEscape(host) }
