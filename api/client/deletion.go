package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// PurgeVolume deletes a data volume, so that it cannot be taken back.
func (c *Client) PurgeVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodDelete, path: volumePath(ref), query: url.Values{"project": {project}, "purge": {"true"}}, repeatable: true, out: &v})
	return v, err
}

// ReleaseAndPurge ends a reservation, so that its homes cannot be taken back.
func (c *Client) ReleaseAndPurge(ctx context.Context, ref string) (api.Reservation, error) {
	var r api.Reservation
	_, err := c.do(ctx, call{method: http.MethodDelete, path: reservationPath(ref, ""), query: url.Values{"purge": {"true"}}, repeatable: true, out: &r})
	return r, err
}

// DeletedVolumes lists the data volumes and homes that can be taken back, the oldest deletion first.
func (c *Client) DeletedVolumes(ctx context.Context, project string) ([]api.Volume, error) {
	return list[api.Volume](ctx, c, api.PathDeletedVolumes, ofProject(project))
}

// DeletedVolume gets one of them by id or name. A name means the one that was deleted last.
func (c *Client) DeletedVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	var v api.Volume
	_, err := c.get(ctx, deletedPath(ref), ofProject(project), &v)
	return v, err
}

// UndeleteVolume takes back the deleted volume with this id.
func (c *Client) UndeleteVolume(ctx context.Context, id string, r api.VolumeUndelete) (api.Volume, error) {
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodPost, path: deletedPath(id) + "/undelete", body: r, repeatable: true, out: &v})
	return v, err
}

// PurgeDeletedVolume removes the deleted volume with this id for good.
func (c *Client) PurgeDeletedVolume(ctx context.Context, id string) (api.Volume, error) {
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodDelete, path: deletedPath(id), repeatable: true, out: &v})
	return v, err
}

func deletedPath(ref string) string { return api.PathDeletedVolumes + "/" + url.PathEscape(ref) }

// UnknownVolumes lists the data that stores have, and that the control state does not know.
func (c *Client) UnknownVolumes(ctx context.Context) ([]api.UnknownVolume, error) {
	return list[api.UnknownVolume](ctx, c, api.PathUnknownVolumes, nil)
}

// AdoptVolume makes an unknown volume of a store a data volume.
func (c *Client) AdoptVolume(ctx context.Context, host, id string, r api.VolumeAdopt) (api.Volume, error) {
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodPost, path: unknownPath(host, id) + "/adopt", body: r, repeatable: true, out: &v})
	return v, err
}

// DiscardVolume removes an unknown volume of a store for good.
func (c *Client) DiscardVolume(ctx context.Context, host, id string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: unknownPath(host, id), repeatable: true})
	return err
}

func unknownPath(host, id string) string {
	return api.PathUnknownVolumes + "/" + url.PathEscape(host) + "/" + url.PathEscape(id)
}
