package project

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func UsageCommand(a *app.App) *cobra.Command {
	var q api.LedgerRequest
	var format string
	c := &cobra.Command{
		Use: "usage", Short: "Show what was booked, ran and is refunded",
		Long: `Shows the hours of cores, nodes, memory, disks and devices of the projects that you may see,
with the clusters that run now. Days are in UTC.

A slot counts as booked as far as it has passed, until an early release. Parked disks and
data volumes count, too. The time in which a node was not ready by vcn's fault is refunded.
On a site with prices, the cost is that of the hours that are booked and not refunded.

--by person divides each cluster by the cores, memory and GPUs that the jobs of each account
have held. The frontend and idle time have a row of their own. Figures of jobs are some
minutes old. --by owner counts all for who booked, as budgets do.

Days and clusters are kept for this month and the three before. Older months are sums: of
each person for this year and the last, and of each project for ten years.`,
		Example: app.Examples("This month, by project", "vcnctl usage",
			"Who used how much in November", "vcnctl usage --from 2026-11-01 --until 2026-11-30 --by person",
			"The last four weeks", "vcnctl usage --from -4w --by week",
			"A year for a spreadsheet", "vcnctl usage --from 2026-01 --until 2026-12 --by project,month --format csv > 2026.csv",
			"For a tool that reads FinOps FOCUS", "vcnctl usage --format focus"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error { return showUsage(ctx, a, q, format) }),
	}
	fl := c.Flags()
	fl.StringVar(&q.From, "from", "", "the first day (2026-11-05, or -7d for a week ago) or month (2026-11) (default: the beginning of the month)")
	fl.StringVar(&q.Until, "until", "", "the last day or month, which is included (default: today)")
	fl.StringVar(&q.By, "by", "", "sum by project, person, owner, cluster, day, week or month, or by several: project,day (default: project)")
	fl.StringVar(&q.Project, "project", "", "of this project only")
	fl.StringVar(&format, "format", "", "write a file instead of a table: csv, or focus (FinOps FOCUS 1.2, by default by cluster)")
	_ = c.RegisterFlagCompletionFunc("by", cobra.FixedCompletions(api.LedgerGroupings(), cobra.ShellCompDirectiveNoFileComp))
	_ = c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions([]string{api.LedgerCSV, api.LedgerFOCUS}, cobra.ShellCompDirectiveNoFileComp))
	return c
}

func showUsage(ctx context.Context, a *app.App, q api.LedgerRequest, format string) error {
	_, _, _, wrong := q.Resolve(a.Now())
	switch {
	case format == "":
	case format != api.LedgerCSV && format != api.LedgerFOCUS:
		wrong = append(wrong, api.FieldError{Field: "format", Value: format, Want: "csv or focus; for JSON use -o json"})
	case a.Flags.Output != app.OutputTable:
		wrong = append(wrong, api.FieldError{Field: "format", Value: format, Want: "either it or -o " + a.Flags.Output})
	}
	if err := app.FlagErrors(wrong); err != nil {
		return err
	}
	if format != "" {
		return exportUsage(ctx, a, q, format)
	}
	ask := func(c *client.Client) (api.LedgerReport, error) { return c.Ledger(ctx, q) }
	return app.Show(ctx, a, "the report", ask, func(r api.LedgerReport) {
		fmt.Fprint(a.Stdout, usageTable(r))
		if r.Note != "" {
			a.Note("%s", app.Printable(r.Note))
		}
	})
}

func exportUsage(ctx context.Context, a *app.App, q api.LedgerRequest, format string) error {
	text, err := app.Ask(ctx, a, "the report", func(c *client.Client) (string, error) { return c.ExportLedger(ctx, q, format) })
	if err != nil {
		return err
	}
	if onlyTitles := strings.Count(text, "\n") == 1; onlyTitles && q.Project != "" { // a file has no place for the reason
		r, err := app.Ask(ctx, a, "the report", func(c *client.Client) (api.LedgerReport, error) { return c.Ledger(ctx, q) })
		if err == nil && r.Note != "" {
			a.Note("%s", app.Printable(r.Note))
		}
	}
	_, err = io.WriteString(a.Stdout, text)
	return err
}

func usageTable(r api.LedgerReport) string {
	days := app.Printable(r.From + " to " + r.Until + " (UTC)")
	if len(r.Rows) == 0 {
		return "Nothing was booked from " + days + ".\n"
	}
	var rows [][]string
	pools := r.Pools()
	cost := func(cell string) []string {
		if len(r.Currencies) == 0 {
			return nil
		}
		return []string{cell}
	}
	for _, row := range r.Rows {
		_, texts := r.Labels(row)
		rows = append(rows, slices.Concat(texts, row.Figures(), row.DeviceFigures(pools), cost(row.Cost.String())))
	}
	heads, blank := r.Labels(api.LedgerRow{})
	for i := range heads {
		heads[i], blank[i] = strings.ToUpper(heads[i]), " "
	}
	if len(rows) > 1 {
		blank[0] = "total"
		rows = append(rows, slices.Concat(blank, r.Total.Figures(), r.Total.DeviceFigures(pools), cost(r.Total.Cost.String())))
	}
	heads = append(heads, "CORES", "USED", "REFUNDED", "NODES", "USED", "MEMORY", "USED", "DISKS", "USED")
	for _, pool := range pools {
		heads = append(heads, strings.ToUpper(pool), "USED")
	}
	return "Booked and used hours from " + days + ". Each column USED belongs to the booked hours on its left. Memory and disks are in GiB.\n\n" +
		app.RenderTable(append(heads, cost("COST")...), rows)
}
