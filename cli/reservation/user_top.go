package reservation

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

func userTopCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "top CLUSTER", Short: "Show what each account uses on the frontend",
		Long: `Shows the memory, tasks, processor and home of each account on the frontend. Accounts near
a limit come first. An account may use more memory than its share. When memory runs
out, the account that uses most loses a program.`,
		Example: app.Examples("Who is near a limit?", "vcnctl user top mine", "Their names, for a script", "vcnctl user top mine -o json | jq -r '.items[] | select(.near).account'"),
		Args:    app.ExactArgs(1, "a CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := a.Reservation(ctx, args[0])
			if err != nil {
				return err
			}
			all, err := app.Ask(ctx, a, "the usage", func(c *client.Client) ([]api.AccountUsage, error) { return c.AccountUsage(ctx, r.ID) })
			if err != nil {
				return err
			}
			return app.PrintList(a, all, []string{"ACCOUNT", "MEMORY", "TASKS", "CPU", "HOME", "NOTE"}, func(u api.AccountUsage) []string {
				return []string{u.Account, wording.SizeOutOf(u.MemoryBytes, u.MemoryShareBytes), fmt.Sprintf("%d of %d", u.Tasks, u.TasksMax), fmt.Sprintf("%d%%", u.CPUPercent),
					wording.SizeOutOf(u.HomeBytes, u.HomeQuotaBytes), strings.Join(wording.AccountWarnings(u, a.Now()), "; ")}
			})
		}),
	}
}

func userKillCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "kill CLUSTER ACCOUNT", Short: "End all programs of an account on the frontend",
		Long: `Ends the terminals, notebooks and other programs of an account on the frontend, and tells
the person. Unsaved work is lost. Files and batch jobs stay, and the person can log in again.`,
		Example: app.Examples("A program has run away", "vcnctl user kill mine carol"),
		Args:    app.ExactArgs(2, "a CLUSTER and an ACCOUNT"), ValidArgsFunction: a.CompleteReservationIf(app.MayPower),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := a.Reservation(ctx, args[0])
			if err != nil {
				return err
			}
			done, err := app.Ask(ctx, a, "the end of the programs", func(c *client.Client) (map[string]string, error) {
				return map[string]string{"reservation": r.ID, "account": args[1]}, c.EndPrograms(ctx, r.ID, args[1])
			})
			if err != nil {
				return err
			}
			return a.Print(done, func() { fmt.Fprintf(a.Stdout, "Ended the programs of %s on the frontend of %s.\n", args[1], r.Name) })
		}),
	}
}
