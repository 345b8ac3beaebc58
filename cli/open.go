package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

func (a *app) openCommand() *cobra.Command {
	var user string
	c := &cobra.Command{
		Use: "open CLUSTER [APP]", Short: "Open a web application of a cluster",
		Long: `Prints an address that opens a web application of a cluster in a browser, without a
login. Open it within two minutes. The browser then works as the account, for as long as
your token may. Without APP, it lists the applications that the cluster's rolls bring.`,
		Example: examples("List the applications", "vcnctl open lab", "Open your notebooks", `xdg-open "$(vcnctl open lab jupyter)"`,
			"See what bob sees", "vcnctl open lab jupyter --user bob"),
		Args:              cobra.MatchAll(atLeast(1, "a CLUSTER"), atMost(2, "a CLUSTER and an APP")),
		ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := a.reservation(ctx, args[0])
			if err != nil {
				return err
			}
			if len(args) == 1 {
				return a.listApps(r)
			}
			if user == "" {
				user = a.accountIn(ctx, r)
			}
			at, err := asking(ctx, a, "the address", func(c *client.Client) (api.AppAddress, error) { return c.OpenApp(ctx, r.ID, user, args[1], "") })
			if err != nil {
				return err
			}
			return a.print(at, func() { fmt.Fprintln(a.stdout, printable(at.URL)) })
		}),
	}
	c.Flags().StringVarP(&user, "user", "l", "", "account to open it as (default: yours, or the specification's first user)")
	return c
}

func (a *app) listApps(r api.Reservation) error {
	if len(r.Apps) == 0 {
		a.note("%s has no web applications. Rolls such as jupyter bring them.", r.Name)
	}
	return printList(a, r.Apps, []string{"NAME", "WHO", "DESCRIPTION"}, func(web api.App) []string { return []string{web.Name, whoOpens(web), web.Description} })
}

func whoOpens(web api.App) string {
	if web.Admins {
		return "admins"
	}
	return "everybody"
}
