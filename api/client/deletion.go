package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// PurgeVolume deletes a data volume, so that it cannot be taken back.
func (c *Client) PurgeVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodDelete, path: volumePath(ref), query: url.Values{"project": {project}, "purge": {"true"}}, repeatable: true})
}

// ReleaseAndPurge ends a reservation, so that its homes cannot be taken back.
func (c *Client) ReleaseAndPurge(ctx context.Context, ref string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodDelete, path: reservationPath(ref, ""), query: url.Values{"purge": {"true"}}, repeatable: true})
}

// DeletedVolumes lists the data volumes and homes that can be taken back, the oldest deletion first.
func (c *Client) DeletedVolumes(ctx context.Context, project string) ([]api.Volume, error) {
	return list[api.Volume](ctx, c, api.PathDeletedVolumes, ofProject(project))
}

// DeletedVolume gets one of them by id or name. A name means the one that was deleted last.
func (c *Client) DeletedVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return get[api.Volume](ctx, c, deletedPath(ref), ofProject(project))
}

// UndeleteVolume takes back the deleted volume with this id.
func (c *Client) UndeleteVolume(ctx context.Context, id string, r api.VolumeUndelete) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: deletedPath(id) + "/undelete", body: r, repeatable: true})
}

// PurgeDeletedVolume removes the deleted volume with this id for good.
func (c *Client) PurgeDeletedVolume(ctx context.Context, id string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodDelete, path: deletedPath(id), repeatable: true})
}

func deletedPath(ref string) string { return api.PathDeletedVolumes + "/" + url.PathEscape(ref) }

// UnknownVolumes lists the data that stores have, and that the control state does not know.
func (c *Client) UnknownVolumes(ctx context.Context) ([]api.UnknownVolume, error) {
	return list[api.UnknownVolume](ctx, c, api.PathUnknownVolumes, nil)
}

// AdoptVolume makes an unknown volume of a store a data volume.
func (c *Client) AdoptVolume(ctx context.Context, host, id string, r api.VolumeAdopt) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: unknownPath(host, id) + "/adopt", body: r, repeatable: true})
}

// DiscardVolume removes an unknown volume of a store for good.
func (c *Client) DiscardVolume(ctx context.Context, host, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: unknownPath(host, id), repeatable: true})
}

func unknownPath(host, id string) string {
	return api.PathUnknownVolumes + "/" + url.PathEscape(host) + "/" + url.PathEscape(id)
}
