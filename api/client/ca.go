package client

import (
	"context"
	"net/http"

	"vcn/api"
)

// CA returns the certificate authority of the hosts, and how far its replacement is.
func (c *Client) CA(ctx context.Context) (api.CA, error) {
	return get[api.CA](ctx, c, api.PathCA, nil)
}

// RotateCA begins to replace the CA and the key of the gossip. That is done when CA has no phase any more.
func (c *Client) RotateCA(ctx context.Context) (api.CA, error) { return c.changeCA(ctx, "/rotate") }

// RetireCA has hosts show clients the newest CA, instead of the one from before a rotation.
func (c *Client) RetireCA(ctx context.Context) (api.CA, error) { return c.changeCA(ctx, "/retire") }

func (c *Client) changeCA(ctx context.Context, verb string) (api.CA, error) {
	return ask[api.CA](ctx, c, call{method: http.MethodPost, path: api.PathCA + verb})
}
