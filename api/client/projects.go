package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

func projectPath(name string) string { return api.PathProjects + "/" + url.PathEscape(name) }

func (c *Client) projectCall(ctx context.Context, q call) (api.ProjectDetail, error) {
	var p api.ProjectDetail
	q.out = &p
	_, err := c.do(ctx, q)
	return p, err
}

// Project returns a project with its limits.
func (c *Client) Project(ctx context.Context, name string) (api.ProjectDetail, error) {
	var p api.ProjectDetail
	_, err := c.get(ctx, projectPath(name), nil, &p)
	return p, err
}

// CreateProject creates a project, and fails if it exists.
func (c *Client) CreateProject(ctx context.Context, spec api.ProjectSpec) (api.ProjectDetail, error) {
	return c.projectCall(ctx, call{method: http.MethodPost, path: api.PathProjects, body: spec})
}

// ApplyProject creates a project, or makes it what the specification says.
func (c *Client) ApplyProject(ctx context.Context, spec api.ProjectSpec) (api.ProjectDetail, error) {
	return c.projectCall(ctx, call{method: http.MethodPut, path: projectPath(spec.Name), body: spec, repeatable: true})
}

// SuspendProject lets a project's people and tokens only read and release.
func (c *Client) SuspendProject(ctx context.Context, name string, req api.SuspendRequest) (api.ProjectDetail, error) {
	return c.projectCall(ctx, call{method: http.MethodPost, path: projectPath(name) + "/suspend", body: req, repeatable: true})
}

// ResumeProject ends a suspension.
func (c *Client) ResumeProject(ctx context.Context, name string) (api.ProjectDetail, error) {
	return c.projectCall(ctx, call{method: http.MethodPost, path: projectPath(name) + "/resume", repeatable: true})
}

// RemoveProject removes a project that holds nothing, with its members and tokens.
func (c *Client) RemoveProject(ctx context.Context, name string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: projectPath(name)})
	return err
}

// ProjectDefault returns the limits that new projects get.
func (c *Client) ProjectDefault(ctx context.Context) (api.Limits, error) {
	var l api.Limits
	_, err := c.get(ctx, api.PathProjectDefault, nil, &l)
	return l, err
}

// SetProjectDefault replaces the limits that new projects get.
func (c *Client) SetProjectDefault(ctx context.Context, limits api.Limits) (api.Limits, error) {
	var l api.Limits
	_, err := c.do(ctx, call{method: http.MethodPut, path: api.PathProjectDefault, body: limits, repeatable: true, out: &l})
	return l, err
}
