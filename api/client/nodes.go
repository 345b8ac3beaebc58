package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// Power restarts, stops or starts nodes of a cluster. key is as in Reserve.
func (c *Client) Power(ctx context.Context, ref string, p api.PowerRequest, key string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/power"), body: p, key: keyOr(key), repeatable: true})
}

// Reinstall gives nodes of a cluster new disks. key is as in Reserve.
func (c *Client) Reinstall(ctx context.Context, ref string, q api.ReinstallRequest, key string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/reinstall"), body: q, key: keyOr(key), repeatable: true})
}

// Console returns the last lines of a node's serial console. With lines 0 the server
// chooses how many.
func (c *Client) Console(ctx context.Context, ref, node string, lines int) (api.Console, error) {
	q := given(params{"lines": number(max(lines, 0))})
	return get[api.Console](ctx, c, consolePath(ref, node), q)
}

// ConsoleAfter returns the console's text after the position that an earlier answer gave.
// With wait > 0 the server answers as soon as there is new text, or after that time;
// WaitMax is the longest.
func (c *Client) ConsoleAfter(ctx context.Context, ref, node, position string, wait time.Duration) (api.Console, error) {
	k := call{method: http.MethodGet, path: consolePath(ref, node), query: url.Values{"after": {position}}, repeatable: true}
	if wait > 0 {
		k.wait = min(wait, WaitMax)
		k.query.Set("wait", k.wait.String())
	}
	return ask[api.Console](ctx, c, k)
}

func consolePath(ref, node string) string {
	return reservationPath(ref, "/nodes/"+url.PathEscape(node)+"/console")
}
