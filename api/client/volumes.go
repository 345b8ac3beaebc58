package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Volumes lists the data volumes, of one project if it is not empty.
func (c *Client) Volumes(ctx context.Context, project string) ([]api.Volume, error) {
	return list[api.Volume](ctx, c, api.PathVolumes, ofProject(project))
}

// Volume gets one data volume by id or name. project says whose, where several have one of that name.
func (c *Client) Volume(ctx context.Context, ref, project string) (api.Volume, error) {
	return get[api.Volume](ctx, c, volumePath(ref), ofProject(project))
}

// CreateVolume makes a data volume. key is the idempotency key; empty makes a new one.
func (c *Client) CreateVolume(ctx context.Context, r api.VolumeRequest, key string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: api.PathVolumes, body: r, key: keyOr(key), repeatable: true})
}

// ChangeVolume makes a data volume larger, or keeps it for another time.
func (c *Client) ChangeVolume(ctx context.Context, ref, project string, r api.VolumeChange) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPatch, path: volumePath(ref), query: ofProject(project), body: r, repeatable: true})
}

// DeleteVolume deletes a data volume. It can be taken back for as long as the policy says.
func (c *Client) DeleteVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodDelete, path: volumePath(ref), query: ofProject(project), repeatable: true})
}

func volumePath(ref string) string { return api.PathVolumes + "/" + url.PathEscape(ref) }

func ofProject(project string) url.Values {
	return given(params{"project": project})
}
