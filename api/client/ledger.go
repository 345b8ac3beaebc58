package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"vcn/api"
)

// Ledger returns what the caller's projects have booked and used.
func (c *Client) Ledger(ctx context.Context, q api.LedgerRequest) (api.LedgerReport, error) {
	return get[api.LedgerReport](ctx, c, api.PathLedger, ledgerQuery(q, ""))
}

// ExportLedger returns the same as a file. format is api.LedgerCSV or api.LedgerFOCUS.
func (c *Client) ExportLedger(ctx context.Context, q api.LedgerRequest, format string) (string, error) {
	return get[string](ctx, c, api.PathLedgerExport, ledgerQuery(q, format))
}

// Waste returns the booked, used and refused hours of all projects in the last weeks.
func (c *Client) Waste(ctx context.Context, weeks int) (api.Waste, error) {
	return get[api.Waste](ctx, c, api.PathWaste, url.Values{"weeks": {strconv.Itoa(weeks)}})
}

// Prices returns the past, present and future prices.
func (c *Client) Prices(ctx context.Context) (api.Prices, error) {
	return get[api.Prices](ctx, c, api.PathPrices, nil)
}

// SetPrices changes the prices of some resources, and returns all prices.
func (c *Client) SetPrices(ctx context.Context, q api.PriceRequest) (api.Prices, error) {
	return ask[api.Prices](ctx, c, call{method: http.MethodPost, path: api.PathPrices, body: q, repeatable: true})
}

// RemovePrices takes back the change of prices at a future day or time, and returns all prices.
func (c *Client) RemovePrices(ctx context.Context, from string) (api.Prices, error) {
	return ask[api.Prices](ctx, c, call{method: http.MethodDelete, path: api.PathPrices + "/" + url.PathEscape(from)})
}

func ledgerQuery(q api.LedgerRequest, format string) url.Values {
	return given(params{"from": q.From, "until": q.Until, "by": q.By, "project": q.Project, "format": format})
}
