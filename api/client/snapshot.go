package client

import (
	"context"
	"net/http"

	"vcn/api"
)

// Snapshot returns the whole control state as a file, and whether it is that of a host that
// knows no leader, and may be behind.
func (c *Client) Snapshot(ctx context.Context) (file []byte, stale bool, err error) {
	var text string
	h, err := c.do(ctx, call{method: http.MethodGet, path: api.PathSnapshot, repeatable: true, out: &text})
	return []byte(text), h.Get(api.HeaderStale) != "", err
}

// Snapshots lists the copies of the control state that hosts keep, newest first.
func (c *Client) Snapshots(ctx context.Context) ([]api.SnapshotCopy, error) {
	return list[api.SnapshotCopy](ctx, c, api.PathSnapshots, nil)
}

// SetSnapshotKey has all snapshots sealed to a public key, that of a snapshot.Key.
func (c *Client) SetSnapshotKey(ctx context.Context, k api.SnapshotKey) (api.SnapshotKey, error) {
	return ask[api.SnapshotKey](ctx, c, call{method: http.MethodPut, path: api.PathSnapshotKey, body: k, repeatable: true})
}
