package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// OpenApp returns an address that opens a web application of a cluster as one of its accounts. host is
// NAME[:PORT] by which the browser reaches vcn, or empty for the one that this client asks.
func (c *Client) OpenApp(ctx context.Context, ref, account, app, host string) (api.AppAddress, error) {
	q := given(params{"host": host})
	return ask[api.AppAddress](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/accounts/"+url.PathEscape(account)+"/apps/"+url.PathEscape(app)), query: q, repeatable: true})
}
