package client

import (
	"cmp"
	"context"
	"strconv"

	"vcn/api"
)

// Audit returns entries of the audit trail, the latest first. It asks as often as it takes to find
// q.Limit of them, which may be more than api.AuditLimitMax.
func (c *Client) Audit(ctx context.Context, q api.AuditQuery) (api.AuditList, error) {
	query := auditFilters(q)
	all, limit := api.AuditList{Items: []api.AuditEntry{}, Next: q.Before}, cmp.Or(q.Limit, api.AuditLimitDefault)
	for {
		query["before"] = all.Next
		query["limit"] = strconv.Itoa(min(limit-len(all.Items), api.AuditLimitMax))
		part, err := get[api.AuditList](ctx, c, api.PathAudit, given(query))
		if err != nil {
			return api.AuditList{}, err
		}
		all.Items, all.Next = append(all.Items, part.Items...), part.Next
		if all.Next == "" || len(all.Items) >= limit {
			return all, nil
		}
	}
}

// ExportAudit returns entries of the audit trail as CSV, the latest first. With a limit of 0 it returns all that match.
func (c *Client) ExportAudit(ctx context.Context, q api.AuditQuery) (string, error) {
	query := auditFilters(q)
	query["before"], query["limit"] = q.Before, number(q.Limit)
	return get[string](ctx, c, api.PathAuditExport, given(query))
}

func auditFilters(q api.AuditQuery) params {
	return params{"from": instant(q.From), "until": instant(q.Until), "project": q.Project, "who": q.Who, "refused": flag(q.Refused), "lost": flag(q.Lost)}
}
