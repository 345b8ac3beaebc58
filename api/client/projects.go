package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

func projectPath(name string) string { return api.PathProjects + "/" + url.PathEscape(name) }

// Project returns a project with its limits.
func (c *Client) Project(ctx context.Context, name string) (api.ProjectDetail, error) {
	return get[api.ProjectDetail](ctx, c, projectPath(name), nil)
}

// CreateProject creates a project, and fails if it exists.
func (c *Client) CreateProject(ctx context.Context, spec api.ProjectSpec) (api.ProjectDetail, error) {
	return ask[api.ProjectDetail](ctx, c, call{method: http.MethodPost, path: api.PathProjects, body: spec})
}

// ApplyProject creates a project, or makes it what the specification says.
func (c *Client) ApplyProject(ctx context.Context, spec api.ProjectSpec) (api.ProjectDetail, error) {
	return ask[api.ProjectDetail](ctx, c, call{method: http.MethodPut, path: projectPath(spec.Name), body: spec, repeatable: true})
}

// SuspendProject lets a project's people and tokens only read and release.
func (c *Client) SuspendProject(ctx context.Context, name string, req api.SuspendRequest) (api.ProjectDetail, error) {
	return ask[api.ProjectDetail](ctx, c, call{method: http.MethodPost, path: projectPath(name) + "/suspend", body: req, repeatable: true})
}

// ResumeProject ends a suspension.
func (c *Client) ResumeProject(ctx context.Context, name string) (api.ProjectDetail, error) {
	return ask[api.ProjectDetail](ctx, c, call{method: http.MethodPost, path: projectPath(name) + "/resume", repeatable: true})
}

// RemoveProject removes a project that holds nothing, with its members and tokens. It purges ProjectDetail.DeletedVolumes.
func (c *Client) RemoveProject(ctx context.Context, name string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: projectPath(name)})
}

// ProjectDefault returns the limits that new projects get.
func (c *Client) ProjectDefault(ctx context.Context) (api.Limits, error) {
	return get[api.Limits](ctx, c, api.PathProjectDefault, nil)
}

// SetProjectDefault replaces the limits that new projects get.
func (c *Client) SetProjectDefault(ctx context.Context, limits api.Limits) (api.Limits, error) {
	return ask[api.Limits](ctx, c, call{method: http.MethodPut, path: api.PathProjectDefault, body: limits, repeatable: true})
}
