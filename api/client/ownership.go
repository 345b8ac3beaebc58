package client

import (
	"context"
	"net/http"

	"vcn/api"
)

// ShareVolume lets the other members of its project mount and copy a home, with its snapshots and backups.
func (c *Client) ShareVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/share", query: ofProject(project), repeatable: true})
}

// UnshareVolume makes a home private. Reservations that name it keep it; see [api.Volume.OpenIn].
func (c *Client) UnshareVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/unshare", query: ofProject(project), repeatable: true})
}

// HandOverVolume gives a volume, with its snapshots and backups, to another member or to its project.
func (c *Client) HandOverVolume(ctx context.Context, ref, project string, r api.VolumeHandOver) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/hand-over", query: ofProject(project), body: r, repeatable: true})
}
