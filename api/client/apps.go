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
	var out api.AppAddress
	k := call{method: http.MethodPost, path: reservationPath(ref, "/accounts/"+url.PathEscape(account)+"/apps/"+url.PathEscape(app)), repeatable: true, out: &out}
	if host != "" {
		k.query = url.Values{"host": {host}}
	}
	_, err := c.do(ctx, k)
	return out, err
}
