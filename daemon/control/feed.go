package control

import (
	"context"
	"time"

	"vcn/api"
	"vcn/internal/caller"
)

// CreateFeed makes the secret address of a project's iCalendar feed. Its token shows times and
// names, and nothing else.
func (c *Control) CreateFeed(ctx context.Context, who caller.Caller, req api.FeedRequest) (api.Feed, error) {
	if req.Project == "" {
		req.Project = who.Project
	}
	req = req.Defaults()
	errs := req.Validate()
	if req.Project == "" {
		errs = append(errs, api.FieldError{Field: "project", Want: "the project whose calendar it is (an operator's token has none of its own)"})
	}
	if len(errs) > 0 {
		return api.Feed{}, api.Invalid("", errs)
	}
	t, err := c.makeToken(ctx, who, api.TokenRequest{Kind: api.TokenFeed, Project: req.Project, Note: "calendar feed", For: req.For}, time.Time{})
	if err != nil {
		return api.Feed{}, err
	}
	return api.Feed{ID: t.ID, Project: req.Project, URL: api.PathFeed + "?feed=" + t.Secret, Expires: t.Expires}, nil
}
