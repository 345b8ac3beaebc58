package project

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func AuditCommand(a *app.App) *cobra.Command {
	var q api.AuditQuery
	var from, until, format string
	var details bool
	c := &cobra.Command{
		Use: "audit", Short: "Show who did what, and who was refused (operators and managers)",
		Long: `Shows the audit trail, the latest entry last: each change with who asked for it and from where,
each console that was opened or read, each download of a snapshot, and refusals. Operators see
all entries, and managers those of their projects. With -o json the latest entry is the first.`,
		Example: app.Examples("What happened lately", "vcnctl audit",
			"What Ana did in a project in March, with before and after", "vcnctl audit --project physics --who ana --from 2030-03-01 --until 2030-04-01 --details",
			"Who was refused", "vcnctl audit --refused",
			"What a restored snapshot did not have", "vcnctl audit --lost --details",
			"March for a spreadsheet", "vcnctl audit --from 2030-03-01 --until 2030-04-01 --format csv > march.csv",
			"For an archive", "vcnctl audit --from 2030-03-01 --until 2030-03-02 --last 100000 -o json"),
		Args: app.ExactArgs(0, "no arguments"),
	}
	f := c.Flags()
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		var err1, err2 error
		q.From, err1 = app.Moment("--from", from, a.Zone)
		q.Until, err2 = app.Moment("--until", until, a.Zone)
		if err := cmp.Or(err1, err2); err != nil {
			return err
		}
		if q.Limit < 1 || q.Limit > api.AuditExportMax {
			return app.Usage("invalid flag value", "", api.FieldError{Field: "--last", Value: strconv.Itoa(q.Limit), Want: fmt.Sprintf("a number from 1 to %d", api.AuditExportMax)})
		}
		if format != "" {
			if !f.Changed("last") {
				q.Limit = 0
			}
			return exportAudit(ctx, a, q, format)
		}
		ask := func(c *client.Client) (api.AuditList, error) { return c.Audit(ctx, q) }
		return app.Show(ctx, a, "the audit trail", ask, func(list api.AuditList) { showAudit(a, list, details) })
	})
	f.StringVar(&from, "from", "", "only entries at or after this date or time")
	f.StringVar(&until, "until", "", "only entries before this date or time")
	f.StringVar(&q.Project, "project", "", "only entries of this project")
	f.StringVar(&q.Who, "who", "", "only those of one caller: a part of a name, the id of a person or token, or an address")
	f.BoolVar(&q.Refused, "refused", false, "only refusals")
	f.BoolVar(&q.Lost, "lost", false, "only the changes that were made between a restored snapshot and its restore")
	f.IntVar(&q.Limit, "last", api.AuditLimitDefault, "so many of the latest")
	f.StringVar(&q.Before, "before", "", "only entries before the one with this id")
	f.BoolVar(&details, "details", false, "show each entry whole, with the fields before and after")
	f.StringVar(&format, "format", "", "csv: write a file for a spreadsheet, with all entries unless --last is given")
	return c
}

func exportAudit(ctx context.Context, a *app.App, q api.AuditQuery, format string) error {
	if format != "csv" || a.Flags.Output != app.OutputTable {
		return app.Usage("invalid flag value", "", api.FieldError{Field: "--format", Value: format, Want: "csv, without -o; for JSON use -o json alone"})
	}
	text, err := app.Ask(ctx, a, "the audit trail", func(c *client.Client) (string, error) { return c.ExportAudit(ctx, q) })
	if err == nil {
		_, err = io.WriteString(a.Stdout, text)
	}
	return err
}

func showAudit(a *app.App, list api.AuditList, details bool) {
	var rows [][]string
	for _, e := range slices.Backward(list.Items) {
		at := e.Time.In(a.Zone).Format("2006-01-02T15:04:05Z07:00")
		if rows = append(rows, []string{at, e.Who, e.From, e.Project, e.What, e.Object, e.Summary()}); !details {
			continue
		}
		fmt.Fprintln(a.Stdout, at)
		a.Pairs("  who", e.Who, "  person", e.Person, "  token", e.Token, "  from", e.From, "  project", e.Project,
			"  what", strings.TrimSpace(e.What+" "+e.Object), "  request", e.Request, "  id", e.ID)
		for _, line := range e.Lines() {
			fmt.Fprintln(a.Stdout, "  "+app.OneLine(line))
		}
	}
	if !details {
		fmt.Fprint(a.Stdout, app.RenderTable([]string{"TIME", "WHO", "FROM", "PROJECT", "WHAT", "OBJECT", "RESULT"}, rows))
	}
	if list.Next != "" {
		a.Note("there may be older entries; see them with a higher --last, or with --before %s", list.Next)
	}
}
