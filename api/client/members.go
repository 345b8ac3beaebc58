package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Members returns everybody who has a role in a project.
func (c *Client) Members(ctx context.Context, project string) ([]api.ProjectMember, error) {
	return list[api.ProjectMember](ctx, c, projectPath(project)+"/members", nil)
}

// SetMember adds a person to a project, or changes their role or budgets.
func (c *Client) SetMember(ctx context.Context, project string, req api.MemberRequest) (api.ProjectMember, error) {
	return ask[api.ProjectMember](ctx, c, call{method: http.MethodPost, path: projectPath(project) + "/members", body: req, repeatable: true})
}

// RemoveMember removes a person from a project. who and issuer are as in api.MemberRequest. The
// answer has the role that a rule still gives the person.
func (c *Client) RemoveMember(ctx context.Context, project, who, issuer string) (api.ProjectMember, error) {
	q := given(params{"issuer": issuer})
	return ask[api.ProjectMember](ctx, c, call{method: http.MethodDelete, path: projectPath(project) + "/members/" + url.PathEscape(who), query: q})
}
