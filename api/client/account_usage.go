package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// AccountUsage returns what each account uses on a cluster's frontend. Those near a limit come first.
func (c *Client) AccountUsage(ctx context.Context, ref string) ([]api.AccountUsage, error) {
	list, err := get[api.List[api.AccountUsage]](ctx, c, reservationPath(ref, "/usage/accounts"), nil)
	return list.Items, err
}

// EndPrograms ends all programs of an account on a cluster's frontend.
func (c *Client) EndPrograms(ctx context.Context, ref, account string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: reservationPath(ref, "/accounts/"+url.PathEscape(account)+"/programs")})
}
