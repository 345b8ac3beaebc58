package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// ShareVolume lets all members of its project mount and copy a data volume, with its snapshots and backups.
func (c *Client) ShareVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/share", query: ofProject(project), repeatable: true})
}

// UnshareVolume makes a data volume private. Running clusters of other members keep it; see [api.Volume.OpenIn].
func (c *Client) UnshareVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/unshare", query: ofProject(project), repeatable: true})
}

// HandOverVolume gives a volume, with its snapshots and backups, to another member or to its project.
func (c *Client) HandOverVolume(ctx context.Context, ref, project string, r api.HandOver) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/hand-over", query: ofProject(project), body: r, repeatable: true})
}

// ChangeVolumeCoOwners adds and removes co-owners of a data volume.
func (c *Client) ChangeVolumeCoOwners(ctx context.Context, ref, project string, r api.CoOwnerChange) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPatch, path: volumePath(ref) + "/co-owners", query: ofProject(project), body: r, repeatable: true})
}

// HandOverCourse gives a cluster or a series to another member or to its project. A date stands for its series.
func (c *Client) HandOverCourse(ctx context.Context, ref, project string, r api.HandOver) (api.Course, error) {
	path := api.PathCourses + "/" + url.PathEscape(ref) + "/hand-over"
	return ask[api.Course](ctx, c, call{method: http.MethodPost, path: path, query: ofProject(project), body: r, repeatable: true})
}

// ChangeCourseCoOwners adds and removes co-owners of a cluster or a series. A date stands for its series.
func (c *Client) ChangeCourseCoOwners(ctx context.Context, ref, project string, r api.CoOwnerChange) (api.Course, error) {
	path := api.PathCourses + "/" + url.PathEscape(ref) + "/co-owners"
	return ask[api.Course](ctx, c, call{method: http.MethodPatch, path: path, query: ofProject(project), body: r, repeatable: true})
}

// Orphans returns what former members still own in the projects that the caller manages. project may be empty.
func (c *Client) Orphans(ctx context.Context, project string) ([]api.Orphan, error) {
	list, err := ask[api.List[api.Orphan]](ctx, c, call{method: http.MethodGet, path: api.PathOrphans, query: ofProject(project)})
	return list.Items, err
}
