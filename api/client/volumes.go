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
	var v api.Volume
	_, err := c.get(ctx, volumePath(ref), ofProject(project), &v)
	return v, err
}

// CreateVolume makes a data volume. key is the idempotency key; empty makes a new one.
func (c *Client) CreateVolume(ctx context.Context, r api.VolumeRequest, key string) (api.Volume, error) {
	if key == "" {
		key = NewKey()
	}
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodPost, path: api.PathVolumes, body: r, key: key, repeatable: true, out: &v})
	return v, err
}

// ChangeVolume makes a data volume larger, or keeps it for another time.
func (c *Client) ChangeVolume(ctx context.Context, ref, project string, r api.VolumeChange) (api.Volume, error) {
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodPatch, path: volumePath(ref), query: ofProject(project), body: r, repeatable: true, out: &v})
	return v, err
}

// DeleteVolume deletes a data volume. It can be taken back for as long as the policy says.
func (c *Client) DeleteVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	var v api.Volume
	_, err := c.do(ctx, call{method: http.MethodDelete, path: volumePath(ref), query: ofProject(project), repeatable: true, out: &v})
	return v, err
}

func volumePath(ref string) string { return api.PathVolumes + "/" + url.PathEscape(ref) }

func ofProject(project string) url.Values {
	if project == "" {
		return nil
	}
	return url.Values{"project": {project}}
}
