package client

import (
	"context"
	"net/url"

	"vcn/api"
)

// Usage returns what the nodes of a running cluster have used so far.
func (c *Client) Usage(ctx context.Context, ref string) (api.Usage, error) {
	return get[api.Usage](ctx, c, reservationPath(ref, "/usage"), nil)
}

// UsageWithHistory is Usage with the load of the last half hour. Hosts of earlier releases leave it out.
func (c *Client) UsageWithHistory(ctx context.Context, ref string) (api.Usage, error) {
	return get[api.Usage](ctx, c, reservationPath(ref, "/usage"), url.Values{"history": {"true"}})
}

// UsageWithDay is Usage with the load of the last day. A leader of an earlier release refuses it.
func (c *Client) UsageWithDay(ctx context.Context, ref string) (api.Usage, error) {
	return get[api.Usage](ctx, c, reservationPath(ref, "/usage"), url.Values{"day": {"true"}})
}
