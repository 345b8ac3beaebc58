package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Codes lists the one-time codes of a cluster that nobody has used, without the codes themselves.
func (c *Client) Codes(ctx context.Context, ref string) ([]api.KeyCode, error) {
	var out api.List[api.KeyCode]
	_, err := c.do(ctx, call{method: http.MethodGet, path: reservationPath(ref, "/codes"), repeatable: true, out: &out})
	return out.Items, err
}

// CreateCodes makes one-time codes for new accounts of a cluster.
func (c *Client) CreateCodes(ctx context.Context, ref string, r api.CodesRequest) ([]api.KeyCode, error) {
	var out api.List[api.KeyCode]
	_, err := c.do(ctx, call{method: http.MethodPost, path: reservationPath(ref, "/codes"), body: r, out: &out})
	return out.Items, err
}

// RevokeCode ends the one-time code of an account.
func (c *Client) RevokeCode(ctx context.Context, ref, account string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: reservationPath(ref, "/codes/"+url.PathEscape(account)), repeatable: true})
	return err
}

// CodeAccount returns the account that a code is for. The code is the client's token, and stays valid.
func (c *Client) CodeAccount(ctx context.Context) (api.KeyAnswer, error) {
	var out api.KeyAnswer
	_, err := c.do(ctx, call{method: http.MethodGet, path: api.PathKey, repeatable: true, out: &out})
	return out, err
}

// SetKey sets the keys of the account that a code is for. The code is the client's token, and
// works once.
func (c *Client) SetKey(ctx context.Context, r api.KeyRequest) (api.KeyAnswer, error) {
	var out api.KeyAnswer
	_, err := c.do(ctx, call{method: http.MethodPut, path: api.PathKey, body: r, out: &out})
	return out, err
}
