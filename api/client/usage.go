package client

import (
	"context"

	"vcn/api"
)

// UsageQuery asks for the past load of a cluster. Its zero value asks for none.
type UsageQuery struct {
	History bool // the load of the last half hour
	Day     bool // the load of the last day
}

// Usage returns what the nodes of a running cluster have used so far.
func (c *Client) Usage(ctx context.Context, ref string, q UsageQuery) (api.Usage, error) {
	return get[api.Usage](ctx, c, reservationPath(ref, "/usage"), given(params{"history": flag(q.History), "day": flag(q.Day)}))
}
