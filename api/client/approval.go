package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

func approvalPath(ref, below string) string {
	return api.PathApprovals + "/" + url.PathEscape(ref) + below
}

// AskApproval asks an operator for a cluster whose refusal names a Limit. key is as in Reserve.
func (c *Client) AskApproval(ctx context.Context, r api.ApprovalRequest, key string) (api.Approval, error) {
	var a api.Approval
	_, err := c.do(ctx, call{method: http.MethodPost, path: api.PathApprovals, body: r, key: keyOr(key), repeatable: true, out: &a})
	return a, err
}

// Approvals lists the requests for approval that the token may see, the pending ones first.
func (c *Client) Approvals(ctx context.Context) ([]api.Approval, error) {
	var l api.List[api.Approval]
	_, err := c.get(ctx, api.PathApprovals, nil, &l)
	return l.Items, err
}

// Approval gets a request for approval by its id, or by the name of its cluster.
func (c *Client) Approval(ctx context.Context, ref string) (api.Approval, error) {
	var a api.Approval
	_, err := c.get(ctx, approvalPath(ref, ""), nil, &a)
	return a, err
}

// Approve books what a request asks for. It is for operators.
func (c *Client) Approve(ctx context.Context, ref string, d api.Decision) (api.Approval, error) {
	return c.decide(ctx, ref, "/approve", d)
}

// Deny refuses a request. It is for operators.
func (c *Client) Deny(ctx context.Context, ref string, d api.Decision) (api.Approval, error) {
	return c.decide(ctx, ref, "/deny", d)
}

func (c *Client) decide(ctx context.Context, ref, how string, d api.Decision) (api.Approval, error) {
	var a api.Approval
	_, err := c.do(ctx, call{method: http.MethodPost, path: approvalPath(ref, how), body: d, repeatable: true, out: &a})
	return a, err
}

// WithdrawApproval takes a request back.
func (c *Client) WithdrawApproval(ctx context.Context, ref string) (api.Approval, error) {
	var a api.Approval
	_, err := c.do(ctx, call{method: http.MethodDelete, path: approvalPath(ref, ""), repeatable: true, out: &a})
	return a, err
}
