package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Workspaces lists the caller's own workspaces. The token of a link has one.
func (c *Client) Workspaces(ctx context.Context) ([]api.Workspace, error) {
	var out api.List[api.Workspace]
	_, err := c.do(ctx, call{method: http.MethodGet, path: api.PathWorkspaces, repeatable: true, out: &out})
	return out.Items, err
}

// Workspace returns a workspace by its id.
func (c *Client) Workspace(ctx context.Context, id string) (api.Workspace, error) {
	var out api.Workspace
	_, err := c.do(ctx, call{method: http.MethodGet, path: api.PathWorkspaces + "/" + url.PathEscape(id), repeatable: true, out: &out})
	return out, err
}

// SetWorkspaceKeys replaces the ssh keys of a workspace's account, on all its dates.
func (c *Client) SetWorkspaceKeys(ctx context.Context, id string, r api.KeyRequest) (api.Workspace, error) {
	var out api.Workspace
	r.Keys = append([]string{}, r.Keys...) // no keys are an empty list, not null
	_, err := c.do(ctx, call{method: http.MethodPut, path: api.PathWorkspaces + "/" + url.PathEscape(id) + "/keys", body: r, repeatable: true, out: &out})
	return out, err
}

func linksPath(course string) string {
	return api.PathCourses + "/" + url.PathEscape(course) + "/links"
}

// Links lists the accounts of a course with their personal links. course is the id or the name of
// a series or a reservation.
func (c *Client) Links(ctx context.Context, course string) (api.Links, error) {
	var out api.Links
	_, err := c.do(ctx, call{method: http.MethodGet, path: linksPath(course), repeatable: true, out: &out})
	return out, err
}

// MakeLinks makes, replaces or mails personal links, and returns all of the course.
func (c *Client) MakeLinks(ctx context.Context, course string, r api.LinksRequest) (api.Links, error) {
	var out api.Links
	_, err := c.do(ctx, call{method: http.MethodPost, path: linksPath(course), body: r, repeatable: !r.Replace && !r.Mail, out: &out})
	return out, err
}

// RevokeLink ends the personal link of an account. The account stays.
func (c *Client) RevokeLink(ctx context.Context, course, account string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: linksPath(course) + "/" + url.PathEscape(account), repeatable: true})
	return err
}
