package client

import (
	"context"
	"net/url"

	"vcn/api"
)

// Search finds the people, clusters and projects that a text names, among those that the caller may see.
func (c *Client) Search(ctx context.Context, text string) (api.SearchResult, error) {
	return get[api.SearchResult](ctx, c, api.PathSearch, url.Values{"q": {text}})
}
