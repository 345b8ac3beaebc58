package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// ListShutdowns returns the shutdown of the site that is under way, and then the planned ones by start.
func (c *Client) ListShutdowns(ctx context.Context) ([]api.Shutdown, error) {
	return askList[api.Shutdown](ctx, c, call{method: http.MethodGet, path: api.PathShutdowns, repeatable: true})
}

// PlanShutdown plans or begins a shutdown of the site. With dryRun it only says what that would do.
func (c *Client) PlanShutdown(ctx context.Context, r api.ShutdownRequest, dryRun bool) (api.Shutdown, error) {
	q := given(params{"dryRun": flag(dryRun)})
	return ask[api.Shutdown](ctx, c, call{method: http.MethodPost, path: api.PathShutdowns, query: q, body: r, repeatable: true})
}

// EndShutdown takes a shutdown of the site back, or ends it early.
func (c *Client) EndShutdown(ctx context.Context, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathShutdowns + "/" + url.PathEscape(id), repeatable: true})
}
