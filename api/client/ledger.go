package client

import (
	"context"
	"net/url"
	"strconv"

	"vcn/api"
)

// Ledger returns what the caller's projects have booked and used.
func (c *Client) Ledger(ctx context.Context, q api.LedgerRequest) (api.LedgerReport, error) {
	var out api.LedgerReport
	_, err := c.get(ctx, api.PathLedger, ledgerQuery(q, ""), &out)
	return out, err
}

// ExportLedger returns the same as a file. format is api.LedgerCSV or api.LedgerFOCUS.
func (c *Client) ExportLedger(ctx context.Context, q api.LedgerRequest, format string) (string, error) {
	var out string
	_, err := c.get(ctx, api.PathLedgerExport, ledgerQuery(q, format), &out)
	return out, err
}

// Waste returns the booked, used and refused hours of all projects in the last weeks.
func (c *Client) Waste(ctx context.Context, weeks int) (api.Waste, error) {
	var out api.Waste
	_, err := c.get(ctx, api.PathWaste, url.Values{"weeks": {strconv.Itoa(weeks)}}, &out)
	return out, err
}

func ledgerQuery(q api.LedgerRequest, format string) url.Values {
	values := url.Values{}
	for name, value := range map[string]string{"from": q.From, "until": q.Until, "by": q.By, "project": q.Project, "format": format} {
		if value != "" {
			values.Set(name, value)
		}
	}
	return values
}
