package remote

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

func listJobsCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list CLUSTER", Short: "List the jobs that run, wait or have ended",
		Long: "Lists the jobs of an account, with what each has asked for, and why it waits or has failed. An admin sees those of\n" +
			"all accounts. For a cluster that has ended, and for the helpdesk, it lists the last jobs of each account.",
		Example: app.Examples("Your jobs", "vcnctl job list lab", "Those of bob, also after the cluster's end", "vcnctl job list lab --user bob"),
		Args:    app.ExactArgs(1, "a CLUSTER"), ValidArgsFunction: a.CompleteReservationIf(app.MayReadJobs),
	}
	user := cmd.Flags().StringP("user", "l", "", "account to work as (default: yours)")
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		return a.WithClient(ctx, func(c *client.Client) error {
			stop := a.Patience("the frontend")
			list, err := fetchJobs(ctx, c, args[0], *user)
			if stop(); err != nil {
				return err
			}
			return printJobs(a, list)
		})
	})
	return cmd
}

// fetchJobs asks as an account. Where the caller cannot log in, it asks for the list that needs no login.
func fetchJobs(ctx context.Context, c *client.Client, cluster, user string) (api.JobList, error) {
	f, noLogin := findFrontend(ctx, c, cluster, user)
	if noLogin == nil {
		return f.Jobs(ctx, f.date.Reservation, f.account)
	}
	list, err := c.ClusterJobs(ctx, cluster, user)
	if p, refused := errors.AsType[*api.Problem](err); refused && p.Code == api.CodeNotFound { // cluster may name a series
		return list, noLogin
	}
	return list, err
}

func printJobs(a *app.App, list api.JobList) error {
	if list.More > 0 {
		a.Note("not shown: %s; squeue and sacct list all", wording.Count(list.More, "job"))
	}
	if list.Note != "" {
		a.Note("%s", app.OneLine(list.Note))
	}
	header := []string{"ID", "NAME", "ACCOUNT", "STATE", "CORES", "MEMORY", "LIMIT", "WORKERS", "STARTED", "ENDED", "REASON"}
	return app.PrintList(a, list.Items, header, func(j api.Job) []string {
		memory := ""
		if j.Memory > 0 {
			memory = j.Memory.String()
		}
		row := []string{j.ID, j.Name, j.Account, j.ShownState(), strconv.Itoa(j.CPUs), memory, limitText(j.TimeLimit()), j.Nodes,
			a.ClockTime(j.Started), a.ClockTime(j.Ended), j.Reason}
		for i := range row {
			row[i] = app.OneLine(row[i])
		}
		return row
	})
}

func limitText(limit time.Duration) string {
	if limit == 0 {
		return ""
	}
	return api.FormatDuration(limit)
}
