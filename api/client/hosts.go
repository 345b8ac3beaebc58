package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Cordon keeps everything new away from a host, by its id or name.
func (c *Client) Cordon(ctx context.Context, host string, r api.CordonRequest) (api.Host, error) {
	return c.toHost(ctx, host, "cordon", r)
}

// Uncordon lets a host take new clusters again.
func (c *Client) Uncordon(ctx context.Context, host string, r api.UncordonRequest) (api.Host, error) {
	return c.toHost(ctx, host, "uncordon", r)
}

// Forget removes a host for good, and returns what is lost with it. With dryRun it changes nothing.
func (c *Client) Forget(ctx context.Context, host string, r api.ForgetRequest, dryRun bool) (api.HostLoss, error) {
	var l api.HostLoss
	q := url.Values{}
	if dryRun {
		q.Set("dryRun", "true")
	}
	_, err := c.do(ctx, call{method: http.MethodPost, path: hostPath(host) + "/forget", query: q, body: r, repeatable: true, out: &l})
	return l, err
}

// Maintain plans a maintenance of a host. With dryRun it only says what that would do.
func (c *Client) Maintain(ctx context.Context, host string, r api.MaintenanceRequest, dryRun bool) (api.MaintenancePlan, error) {
	var p api.MaintenancePlan
	q := url.Values{}
	if dryRun {
		q.Set("dryRun", "true")
	}
	_, err := c.do(ctx, call{method: http.MethodPost, path: hostPath(host) + "/maintenance", query: q, body: r, out: &p})
	return p, err
}

// EndMaintenance takes a maintenance back, or ends it early.
func (c *Client) EndMaintenance(ctx context.Context, host, id string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: hostPath(host) + "/maintenance/" + url.PathEscape(id), repeatable: true})
	return err
}

// Guests lists the nodes that a host carries, with what they have used.
func (c *Client) Guests(ctx context.Context, host string) ([]api.Guest, error) {
	return list[api.Guest](ctx, c, hostPath(host)+"/guests", nil)
}

// DrainOf returns what is on a host, and what a drain does to it.
func (c *Client) DrainOf(ctx context.Context, host string) (api.Drain, error) {
	var d api.Drain
	_, err := c.get(ctx, hostPath(host)+"/drain", nil, &d)
	return d, err
}

// Drain has the nodes of a host start on other hosts.
func (c *Client) Drain(ctx context.Context, host string, r api.DrainRequest) (api.Drain, error) {
	var d api.Drain
	_, err := c.do(ctx, call{method: http.MethodPost, path: hostPath(host) + "/drain", body: r, repeatable: true, out: &d})
	return d, err
}

// EndDrain lets the nodes that are still on a host stay there.
func (c *Client) EndDrain(ctx context.Context, host string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: hostPath(host) + "/drain", repeatable: true})
	return err
}

func (c *Client) toHost(ctx context.Context, host, what string, body any) (api.Host, error) {
	var h api.Host
	_, err := c.do(ctx, call{method: http.MethodPost, path: hostPath(host) + "/" + what, body: body, repeatable: true, out: &h})
	return h, err
}

func hostPath(host string) string { return api.PathHosts + "/" + url.PathEscape(host) }
