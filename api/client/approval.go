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
	return ask[api.Approval](ctx, c, call{method: http.MethodPost, path: api.PathApprovals, body: r, key: keyOr(key), repeatable: true})
}

// Approvals lists the requests for approval that the token may see, the pending ones first.
func (c *Client) Approvals(ctx context.Context) ([]api.Approval, error) {
	return list[api.Approval](ctx, c, api.PathApprovals, nil)
}

// Approval gets a request for approval by its id, or by the name of its cluster.
func (c *Client) Approval(ctx context.Context, ref string) (api.Approval, error) {
	return get[api.Approval](ctx, c, approvalPath(ref, ""), nil)
}

// Approve books what a request asks for. It is for operators.
func (c *Client) Approve(ctx context.Context, ref string, d api.Decision) (api.Approval, error) {
	return ask[api.Approval](ctx, c, call{method: http.MethodPost, path: approvalPath(ref, "/approve"), body: d, repeatable: true})
}

// Deny refuses a request. It is for operators.
func (c *Client) Deny(ctx context.Context, ref string, d api.Decision) (api.Approval, error) {
	return ask[api.Approval](ctx, c, call{method: http.MethodPost, path: approvalPath(ref, "/deny"), body: d, repeatable: true})
}

// WithdrawApproval takes a request back.
func (c *Client) WithdrawApproval(ctx context.Context, ref string) (api.Approval, error) {
	return ask[api.Approval](ctx, c, call{method: http.MethodDelete, path: approvalPath(ref, ""), repeatable: true})
}
