package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Workspaces lists the caller's own workspaces. The token of a link has one.
func (c *Client) Workspaces(ctx context.Context) ([]api.Workspace, error) {
	return list[api.Workspace](ctx, c, api.PathWorkspaces, nil)
}

// Workspace returns a workspace by its id.
func (c *Client) Workspace(ctx context.Context, id string) (api.Workspace, error) {
	return get[api.Workspace](ctx, c, api.PathWorkspaces+"/"+url.PathEscape(id), nil)
}

// SetWorkspaceKeys replaces the ssh keys of a workspace's account, on all its dates.
func (c *Client) SetWorkspaceKeys(ctx context.Context, id string, r api.KeyRequest) (api.Workspace, error) {
	r.Keys = append([]string{}, r.Keys...) // no keys are an empty list, not null
	return ask[api.Workspace](ctx, c, call{method: http.MethodPut, path: api.PathWorkspaces + "/" + url.PathEscape(id) + "/keys", body: r, repeatable: true})
}

func linksPath(course string) string {
	return api.PathCourses + "/" + url.PathEscape(course) + "/links"
}

// Links lists the accounts of a course with their personal links. course is the id or the name of
// a series or a reservation.
func (c *Client) Links(ctx context.Context, course string) (api.Links, error) {
	return get[api.Links](ctx, c, linksPath(course), nil)
}

// MakeLinks makes, replaces or mails personal links, and returns all of the course.
func (c *Client) MakeLinks(ctx context.Context, course string, r api.LinksRequest) (api.Links, error) {
	return ask[api.Links](ctx, c, call{method: http.MethodPost, path: linksPath(course), body: r, repeatable: !r.Replace && !r.Mail})
}

// RevokeLink ends the personal link of an account. The account stays.
func (c *Client) RevokeLink(ctx context.Context, course, account string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: linksPath(course) + "/" + url.PathEscape(account), repeatable: true})
}
