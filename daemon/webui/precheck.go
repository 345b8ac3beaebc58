package webui

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/api/client"
)

// lackedRight is refusalOf for a refusal by the rule of ownership. A page needs it where the field May does not
// tell, because the object has none, or because the refusal depends on a second object.
func lackedRight(ctx context.Context, change func(context.Context) error) *api.Problem {
	if p := refusalOf(ctx, change); p != nil && p.Code == api.CodeForbidden && p.Limit == "" {
		return p
	}
	return nil
}

// refusalOf has the leader try a change, and returns the refusal that it would get. A page shows that in place of its
// question. It returns nil if the change would be accepted, or if the leader cannot tell now.
func refusalOf(ctx context.Context, change func(context.Context) error) *api.Problem {
	err := client.Precheck(ctx, change)
	if err == nil {
		return nil
	}
	p := problemOf(err)
	if p.Status >= http.StatusInternalServerError || p.Status == http.StatusTooManyRequests {
		return nil
	}
	return p
}
