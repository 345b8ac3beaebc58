package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"vcn/api"
)

// Power restarts, stops or starts nodes of a cluster. key is as in Reserve.
func (c *Client) Power(ctx context.Context, ref string, p api.PowerRequest, key string) (api.Reservation, error) {
	var r api.Reservation
	_, err := c.do(ctx, call{method: http.MethodPost, path: reservationPath(ref, "/power"), body: p, key: keyOr(key), repeatable: true, out: &r})
	return r, err
}

// Reinstall gives nodes of a cluster new disks. key is as in Reserve.
func (c *Client) Reinstall(ctx context.Context, ref string, q api.ReinstallRequest, key string) (api.Reservation, error) {
	var r api.Reservation
	_, err := c.do(ctx, call{method: http.MethodPost, path: reservationPath(ref, "/reinstall"), body: q, key: keyOr(key), repeatable: true, out: &r})
	return r, err
}

// Console returns the last lines of a node's serial console. With lines 0 the server
// chooses how many.
func (c *Client) Console(ctx context.Context, ref, node string, lines int) (api.Console, error) {
	q := url.Values{}
	if lines > 0 {
		q.Set("lines", strconv.Itoa(lines))
	}
	var out api.Console
	_, err := c.get(ctx, consolePath(ref, node), q, &out)
	return out, err
}

// ConsoleAfter returns the console's text after the position that an earlier answer gave.
// With wait > 0 the server answers as soon as there is new text, or after that time;
// WaitMax is the longest.
func (c *Client) ConsoleAfter(ctx context.Context, ref, node, position string, wait time.Duration) (api.Console, error) {
	var out api.Console
	k := call{method: http.MethodGet, path: consolePath(ref, node), query: url.Values{"after": {position}}, repeatable: true, out: &out}
	if wait > 0 {
		k.wait = min(wait, WaitMax)
		k.query.Set("wait", k.wait.String())
	}
	_, err := c.do(ctx, k)
	return out, err
}

func consolePath(ref, node string) string {
	return reservationPath(ref, "/nodes/"+url.PathEscape(node)+"/console")
}
