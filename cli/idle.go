package cli

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

func (a *app) keepCommand() *cobra.Command {
	return &cobra.Command{
		Use: "keep NAME", Short: "Keep an idle cluster from being parked",
		Long: `Says that a cluster is still wanted. The operator may have clusters parked that
have had no login, job or load for some time (vcnctl policy show). That time
begins anew now. A login or a job does the same.`,
		Example: examples("After the warning", "vcnctl keep mine"),
		Args:    exactly(1, "a NAME"), ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := asking(ctx, a, "the keeping", func(c *client.Client) (api.Reservation, error) { return c.Keep(ctx, args[0]) })
			if err != nil {
				return err
			}
			return a.print(r, func() {
				if r.Idle == nil {
					fmt.Fprintf(a.stdout, "%s is in use, and will not be parked.\n", r.Name)
					return
				}
				fmt.Fprintf(a.stdout, "Kept %s. It is warned again if it stays idle.\n", r.Name)
			})
		}),
	}
}

// queuePairs says which workers follow the queue, why a job waits, and since when the cluster is idle.
func (a *app) queuePairs(r api.Reservation) (pairs []string) {
	for _, g := range r.Spec.Workers {
		if g.UpTo > 0 {
			pairs = append(pairs, "Autoscaling", fmt.Sprintf("%s, from %d to %d workers", g.Name, g.Count, g.UpTo))
		}
	}
	if r.Waiting != nil {
		pairs = append(pairs, "Waiting", r.Waiting.Text(a.clockTime))
	}
	switch {
	case r.Idle == nil:
	case r.Idle.ParkAt.IsZero():
		pairs = append(pairs, "Idle", "since "+a.clockTime(r.Idle.Since))
	default:
		pairs = append(pairs, "Idle", fmt.Sprintf("since %s; it is parked at %s. To prevent that: vcnctl keep %s", a.clockTime(r.Idle.Since), a.clockTime(r.Idle.ParkAt), r.Name))
	}
	return pairs
}

func (a *app) wasteCommand() *cobra.Command {
	var weeks int
	var refused bool
	c := &cobra.Command{
		Use: "waste", Short: "Show what was booked, used and refused (operators)",
		Long: `Shows for each week and resource the hours that all projects have booked, the part
in which nodes had a login, a job or load, and the hours of the requests for which
hosts had no room. Weeks begin on Monday, in UTC.

vcnctl simulate replays the refused requests on more hosts.`,
		Example: examples("The last four weeks", "vcnctl waste", "Who was refused", "vcnctl waste --refused",
			"What would half as many hosts again have served?", "vcnctl simulate --compare scale=1.5"),
		Args: exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			if weeks < 1 || weeks > api.WasteWeeksMax {
				return flagErrors([]api.FieldError{{Field: "weeks", Value: strconv.Itoa(weeks), Want: fmt.Sprintf("1 to %d", api.WasteWeeksMax)}})
			}
			w, err := asking(ctx, a, "the report", func(c *client.Client) (api.Waste, error) { return c.Waste(ctx, weeks) })
			if err != nil {
				return err
			}
			return a.print(w, func() {
				if refused {
					fmt.Fprint(a.stdout, a.refusedTable(w.Refused))
				} else {
					fmt.Fprint(a.stdout, wasteTable(w.Weeks))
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
	return renderTable([]string{"WEEK", "RESOURCE", "BOOKED", "USED", "IDLE", "IDLE SHARE", "REFUSED", "UNIT"}, rows)
}

func (a *app) refusedTable(list []api.RefusedRequest) string {
	if len(list) == 0 {
		return "No request was refused for lack of room.\n"
	}
	var rows [][]string
	for _, q := range list {
		rows = append(rows, []string{a.clockTime(q.Time), q.Project, q.Name, a.clockTime(q.Start), api.FormatDuration(q.Length()), q.Size()})
	}
	return renderTable([]string{"REFUSED", "PROJECT", "NAME", "START", "FOR", "WORKERS"}, rows)
}
