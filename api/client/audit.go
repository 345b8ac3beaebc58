package client

import (
	"cmp"
	"context"
	"net/url"
	"strconv"
	"time"

	"vcn/api"
)

// Audit returns entries of the audit trail, the latest first. It asks as often as it takes to find
// q.Limit of them, which may be more than api.AuditLimitMax.
func (c *Client) Audit(ctx context.Context, q api.AuditQuery) (api.AuditList, error) {
	query := url.Values{}
	set := func(name, value string, given bool) {
		if given {
			query.Set(name, value)
		}
	}
	set("from", q.From.UTC().Format(time.RFC3339), !q.From.IsZero())
	set("until", q.Until.UTC().Format(time.RFC3339), !q.Until.IsZero())
	set("project", q.Project, q.Project != "")
	set("who", q.Who, q.Who != "")
	set("refused", "true", q.Refused)
	all, limit := api.AuditList{Items: []api.AuditEntry{}, Next: q.Before}, cmp.Or(q.Limit, api.AuditLimitDefault)
	for {
		set("before", all.Next, all.Next != "")
		query.Set("limit", strconv.Itoa(min(limit-len(all.Items), api.AuditLimitMax)))
		var part api.AuditList
		if _, err := c.get(ctx, api.PathAudit, query, &part); err != nil {
			return api.AuditList{}, err
		}
		all.Items, all.Next = append(all.Items, part.Items...), part.Next
		if all.Next == "" || len(all.Items) >= limit {
			return all, nil
		}
	}
}
