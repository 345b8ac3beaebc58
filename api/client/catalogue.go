package client

import (
	"context"

	"vcn/api"
)

// Catalogue returns the blueprints that the site offers, its own first.
func (c *Client) Catalogue(ctx context.Context) ([]api.CatalogueEntry, error) {
	return list[api.CatalogueEntry](ctx, c, api.PathCatalogue, nil)
}
