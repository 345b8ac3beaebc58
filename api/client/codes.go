package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Codes lists the one-time codes of a cluster that nobody has used, without the codes themselves.
func (c *Client) Codes(ctx context.Context, ref string) ([]api.KeyCode, error) {
	return list[api.KeyCode](ctx, c, reservationPath(ref, "/codes"), nil)
}

// CreateCodes makes one-time codes for new accounts of a cluster.
func (c *Client) CreateCodes(ctx context.Context, ref string, r api.CodesRequest) ([]api.KeyCode, error) {
	return askList[api.KeyCode](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/codes"), body: r})
}

// RevokeCode ends the one-time code of an account.
func (c *Client) RevokeCode(ctx context.Context, ref, account string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: reservationPath(ref, "/codes/"+url.PathEscape(account)), repeatable: true})
}

// CodeAccount returns the account that a code is for. The code is the client's token, and stays valid.
func (c *Client) CodeAccount(ctx context.Context) (api.KeyAnswer, error) {
	return get[api.KeyAnswer](ctx, c, api.PathKey, nil)
}

// SetKey sets the keys of the account that a code is for. The code is the client's token, and
// works once.
func (c *Client) SetKey(ctx context.Context, r api.KeyRequest) (api.KeyAnswer, error) {
	return ask[api.KeyAnswer](ctx, c, call{method: http.MethodPut, path: api.PathKey, body: r})
}
