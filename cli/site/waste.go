package site

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func WasteCommand(a *app.App) *cobra.Command {
	var weeks int
	var refused bool
	c := &cobra.Command{
		Use: "waste", Short: "Show what was booked, used and refused (operators)",
		Long: `Shows for each week and resource the hours that all projects have booked, the part
in which nodes had a login, a job or load, and the hours of the requests for which
hosts had no room. Weeks begin on Monday, in UTC.

vcnctl simulate replays the refused requests on more hosts.`,
		Example: app.Examples("The last four weeks", "vcnctl waste", "Who was refused", "vcnctl waste --refused",
			"What would half as many hosts again have served?", "vcnctl simulate --compare scale=1.5"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			if weeks < 1 || weeks > api.WasteWeeksMax {
				return app.FlagErrors([]api.FieldError{{Field: "weeks", Value: strconv.Itoa(weeks), Want: fmt.Sprintf("1 to %d", api.WasteWeeksMax)}})
			}
			ask := func(c *client.Client) (api.Waste, error) { return c.Waste(ctx, weeks) }
			return app.Show(ctx, a, "the report", ask, func(w api.Waste) {
				if refused {
					fmt.Fprint(a.Stdout, refusedTable(a, w.Refused))
				} else {
					fmt.Fprint(a.Stdout, wasteTable(w.Weeks))
				}
			})
		}),
	}
	c.Flags().IntVar(&weeks, "weeks", 4, fmt.Sprintf("how many weeks, with the present one, 1-%d", api.WasteWeeksMax))
	c.Flags().BoolVar(&refused, "refused", false, "list the refused requests instead")
	return c
}

func wasteTable(weeks []api.WasteRow) string {
	var rows [][]string
	for _, w := range weeks {
		rows = append(rows, append(append([]string{w.Week, w.Resource}, w.Figures()...), w.Unit))
	}
	return app.RenderTable([]string{"WEEK", "RESOURCE", "BOOKED", "USED", "IDLE", "IDLE SHARE", "REFUSED", "UNIT"}, rows)
}

func refusedTable(a *app.App, list []api.RefusedRequest) string {
	if len(list) == 0 {
		return "No request was refused for lack of room.\n"
	}
	var rows [][]string
	for _, q := range list {
		rows = append(rows, []string{a.ClockTime(q.Time), q.Project, q.Name, a.ClockTime(q.Start), api.FormatDuration(q.Length()), q.Size()})
	}
	return app.RenderTable([]string{"REFUSED", "PROJECT", "NAME", "START", "FOR", "WORKERS"}, rows)
}
