package remote

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func OpenCommand(a *app.App) *cobra.Command {
	var user string
	c := &cobra.Command{
		Use: "open CLUSTER [APP]", Short: "Open a web application of a cluster",
		Long: `Prints an address that opens a web application of a cluster in a browser, without a
login. Open it within two minutes. The browser then works as the account, for as long as
your token may. Without APP, it lists the applications that the cluster's rolls bring.`,
		Example: app.Examples("List the applications", "vcnctl open lab", "Open your notebooks", `xdg-open "$(vcnctl open lab jupyter)"`,
			"See what bob sees", "vcnctl open lab jupyter --user bob"),
		Args:              cobra.MatchAll(app.MinArgs(1, "a CLUSTER"), app.MaxArgs(2, "a CLUSTER and an APP")),
		ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := findCluster(ctx, a, args[0])
			if err != nil {
				return err
			}
			if len(args) == 1 {
				return listApps(a, r.Reservation)
			}
			if user == "" {
				if user, err = a.AccountIn(ctx, r.Reservation); err != nil {
					return err
				}
			}
			ask := func(c *client.Client) (api.AppAddress, error) { return c.OpenApp(ctx, r.ID, user, args[1], "") }
			return app.Show(ctx, a, "the address", ask, func(at api.AppAddress) { fmt.Fprintln(a.Stdout, app.Printable(at.URL)) })
		}),
	}
	c.Flags().StringVarP(&user, "user", "l", "", "account to open it as (default: yours, or the specification's first user)")
	return c
}

func listApps(a *app.App, r api.Reservation) error {
	if len(r.Apps) == 0 {
		a.Note("%s has no web applications. Rolls such as jupyter bring them.", r.Name)
	}
	return app.PrintList(a, r.Apps, []string{"NAME", "WHO", "DESCRIPTION"}, func(web api.App) []string { return []string{web.Name, app.WhoOpens(web), web.Description} })
}
