package client

import (
	"context"
	"net/http"

	"vcn/api"
)

// PlanReboots has hosts rebooted, one at a time. With dryRun it only says what that would do.
func (c *Client) PlanReboots(ctx context.Context, r api.RebootRequest, dryRun bool) (api.RebootPlan, error) {
	q := given(params{"dryRun": flag(dryRun)})
	return ask[api.RebootPlan](ctx, c, call{method: http.MethodPost, path: api.PathReboots, query: q, body: r})
}

// Reboots returns the latest plan of reboots, with its progress.
func (c *Client) Reboots(ctx context.Context) (api.RebootPlan, error) {
	return get[api.RebootPlan](ctx, c, api.PathReboots, nil)
}

// CancelReboots cancels the reboots that have not been ordered yet, and dismisses a failure.
func (c *Client) CancelReboots(ctx context.Context) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathReboots, repeatable: true})
}
